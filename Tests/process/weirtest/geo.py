"""The synthetic country and ASN databases.

Tests/Protocols/AddressDatabasesTests/make-databases.py lists their contents.
"""

import os
import pathlib
import shutil

from . import ROOT

DATABASES = ROOT / "Tests/Protocols/AddressDatabasesTests/Databases"


def install(directory: pathlib.Path, editions: dict[str, str] | None = None) -> pathlib.Path:
    """Stores databases by edition as geoipupdate does, for all programs that this test starts afterwards."""
    folder = directory / "GeoIP"
    folder.mkdir(exist_ok=True)
    for edition, name in (editions or {"GeoLite2-ASN": "asn", "GeoLite2-Country": "country"}).items():
        shutil.copy(DATABASES / f"{name}.mmdb", folder / f"{edition}.mmdb")
    os.environ["GEOIPUPDATE_DB_DIR"] = str(folder)
    return folder
