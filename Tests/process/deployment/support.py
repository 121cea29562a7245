"""The systemd units and the unprivileged user with which the deployment tests start Weir."""

import os
import pathlib
import re

from weirtest import ROOT

NOBODY = 65534
DEBIAN = ROOT / "deploy/debian"


def unit(root, name, instance="", settings="", omitted="coordinator|cluster.secret.file"):
    """Creates the state directory as systemd does. Returns the unit's options, its environment and that directory.
    `omitted` matches the settings that are removed from its configuration."""

    def expand(path):
        text = path.read_text().replace("%S", "/var/lib").replace("%i", instance).replace("%H", "host")
        return re.sub(r"/var/lib|/etc", lambda match: f"{root}{match[0]}", text)

    def values(directive):
        return re.findall(rf"(?m)^{directive}=(.*)", expand(DEBIAN / name))

    options = values("ExecStart")[0].split()[2:]
    configuration, state = (
        pathlib.Path(options[options.index("--config") + 1]),
        root / "var/lib" / "".join(values("StateDirectory")),
    )
    for folder in configuration.parent, state:
        folder.mkdir(parents=True, exist_ok=True)
    configuration.write_text(re.sub(rf"(?m)^({omitted}) =.*", "", expand(DEBIAN / configuration.name)) + settings)
    environment = {key: value for key, value in os.environ.items() if key != "KUBERNETES_SERVICE_HOST"}
    environment["STATE_DIRECTORY"] = str(state) if values("StateDirectory") else ""
    return options, environment | dict(value.split("=", 1) for value in values("Environment")), state
