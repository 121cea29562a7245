"""Two minutes of `cluster/day.py`: faults one after the other, and a single process that says what a cluster must
say."""

import pytest
from weirtest import *

pytestmark = pytest.mark.timeout(290)

MINUTES = 2
DAY = ROOT / "cluster/day.py"


@pytest.mark.exhaustive
@pytest.mark.load_sensitive
def test_day():
    command = [sys.executable, DAY, "--minutes", str(MINUTES), "--seed", str(SEED)]
    environment = os.environ | {"PYTHONPATH": str(ROOT / "Tests/process"), "WEIR": str(weir())}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as day:
        try:
            output, errors = day.communicate()
        except BaseException:
            # It ends its nodes.
            day.terminate()
            raise
    print(output)
    if (day.returncode, errors) == (TIMEOUT_STATUS, ""):
        raise Late("a deadline of cluster/day.py expired")
    equal(f"a cluster outlives its day (seed {SEED})", (day.returncode, errors), (0, ""))
