"""Everyday reasons why a Kafka test fails, each with its fix.

    python everyday --list                              list the cases, one JSON object per line
    python everyday --check NAME                        run a case and its fix under $KLAMM
    klamm run OPTIONS -- python everyday NAME           exit 1: the problem occurred
    klamm run OPTIONS -- python everyday NAME --fixed   exit 0: the fix was applied

Exit code 2 means that the case itself is broken.
"""

import importlib
import json
import os
import sys
import traceback

from check import check
from support import CASES, CHILDREN, TestFailed

for module in ("configuration", "consumers", "producers", "relays", "unrelated"):
    importlib.import_module(module)


def main(arguments):
    if arguments == ["--list"]:
        for name, case in CASES.items():
            print(
                json.dumps(
                    {"name": name, "fix": case.fix, "needs": case.needs, "is_quick": case.is_quick}
                )
            )
        return 0
    if arguments[0] == "--check":
        return check(arguments[1])
    fixed = "--fixed" in arguments
    if arguments[0] == "--child":
        CHILDREN[arguments[1]](fixed)
        return 0
    try:
        CASES[arguments[0]].function(fixed)
    except TestFailed as failure:
        print(f"FAILED: {failure}", flush=True)
        os._exit(1)  # Does not wait for a client that is blocked.
    except Exception:
        traceback.print_exc()
        return 2
    return 0


sys.exit(main(sys.argv[1:]))
