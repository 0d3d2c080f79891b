"""Checks that exploration catches each bug, and passes each correct service.

Usage: python check.py [BUG or SERVICE ...]
"""

import json
import os
import shlex
import subprocess
import sys

# For each bug, its service and the fault that must expose it.
BUGS = {
    "double-charge": ("billing", "rebalance"),
    "commits-before-processing": ("billing", "crash-after"),
    "commits-past-unfinished-work": ("billing", "crash-after"),
    "stops-after-failed-commit": ("billing", "rebalance"),
    "resets-to-latest": ("billing", "crash-before"),
    "loops-on-poison-record": ("billing", "undecodable-record"),
    "fails-on-tombstone": ("billing", "tombstone"),
    "no-idempotence": ("checkout", "lose-response"),
    "weak-acks": ("checkout", "failover"),
    "ignores-delivery-errors": ("checkout", "non-retriable-error"),
    "keeps-buffer-after-revocation": ("revenue", "rebalance"),
    "stores-last-offset": ("revenue", "crash-after"),
    "assumes-no-offset-gaps": ("revenue", "offset-gap"),
    "exits-without-flushing": ("shipping", "restart"),
    "ignores-fencing": ("invoicing", "transaction-timeout"),
}
# For each service, the faults that its correct version must survive. The relays copy records
# without decoding them, so inserted records would reach the test.
SERVICES = {
    "billing": "all",
    "checkout": "all",
    "revenue": "all",
    "shipping": "default,offset-gap",
    "invoicing": "default,offset-gap,non-retriable-error",
}


def check(name: str) -> bool:
    """Explores a bug or a correct service, and returns whether the result is the expected one."""
    service, faults = BUGS.get(name) or (name, SERVICES[name])
    command = [os.environ.get("KLAMM", "klamm"), "explore", "--json", f"--faults={faults}"]
    if service != "checkout":
        command += [f"--topic={topic}:1:3" for topic in ("orders", "shipments", "invoices")]
        command += ["--service", shlex.join([sys.executable, f"{service}.py"])]
    command += ["--", sys.executable, "-m", "pytest", f"test_{service}.py"]
    result = subprocess.run(command, env=os.environ | {"BUG": name}, capture_output=True, text=True)
    if result.returncode not in (0, 1):
        print(f"{name}: not explored\n{result.stdout}{result.stderr}")
        return False
    runs = json.loads(result.stdout)["runs"]
    is_expected = result.returncode == (1 if name in BUGS else 0)
    print(f"{name}: {'as expected' if is_expected else 'UNEXPECTED'}, {len(runs)} faults")
    for run in runs:
        if run["verdict"] != "passed":
            print(f"  {run['verdict']} {run['token']}: {run['ending']}")
    return is_expected


if __name__ == "__main__":
    results = [check(name) for name in sys.argv[1:] or [*SERVICES, *BUGS]]
    sys.exit(0 if all(results) else 1)
