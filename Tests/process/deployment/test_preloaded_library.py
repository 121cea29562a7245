"""A preloaded library that changes the environment, as libfaketime does, must not hide the command line."""

import pathlib
import subprocess

from weirtest import equal, weir

SOURCE = '#include <stdlib.h>\n__attribute__((constructor)) static void begin(void) { setenv("PRELOADED", "1", 1); }\n'


def test_arguments_are_read(directory):
    library = pathlib.Path(directory, "preloaded.so")
    subprocess.run(["clang", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=SOURCE, text=True, check=True)
    # The invalid port prevents a server from starting if the arguments are lost.
    environment = {"LD_PRELOAD": str(library), "WEIR_HTTP_PORT": "invalid"}
    result = subprocess.run([weir(), "apps"], env=environment, capture_output=True, text=True, timeout=30, check=False)
    equal("the command is recognized", "this command is internal" in result.stderr, True)
