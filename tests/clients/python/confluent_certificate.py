"""Checks that librdkafka rejects an invalid broker certificate. Arguments: BOOTSTRAP SETTINGS
REASON [KEY=VALUE].

SETTINGS is a JSON file written by `klamm serve --secure`. KEY is an additional setting. If
REASON is empty, producing a record must succeed.
"""

import json
import pathlib
import sys

import confluent_kafka as ck

from common import check, main, wait_for


def program(_bootstrap, _unique):
    settings, reason, *more = sys.argv[2:]
    errors = []
    written = json.loads(pathlib.Path(settings).read_text(encoding="utf-8"))
    written.update(pair.split("=", 1) for pair in more)
    producer = ck.Producer({**written, "error_cb": lambda error: errors.append(error.str())})
    if not reason:
        producer.produce("t", value=b"a")
        check(producer.flush(30) == 0, "nothing is written: {}", errors)
        return {"errors": len(errors)}

    def find_error():
        producer.poll(0.1)
        return next((error for error in errors if reason in error), None)

    reported = wait_for(f"{reason!r} among {errors}", find_error, 30)
    print(reported)
    return {"errors": len(errors)}


main("confluent-certificate", program)
