"""Appends each order from the topic `in` to a file on a network drive. It has no test."""

import logging
import os
import time
from contextlib import closing
from pathlib import Path

from confluent_kafka import KafkaException

from common import bug, group_consumer, poll, shutdown_event

ARCHIVE = Path(os.environ["KLAMM_RUN_DIR"], "drive", "orders.log")


def append(line: bytes) -> None:
    while True:
        try:
            with ARCHIVE.open("ab") as archive:
                archive.write(line + b"\n")
            return
        except OSError:
            logging.exception("the drive is not available")
            if bug("skips-failed-writes"):
                return
            time.sleep(0.5)


def main() -> None:
    stopping = shutdown_event()
    consumer = group_consumer("archive")
    consumer.subscribe(["in"])
    with closing(consumer):
        while not stopping.is_set():
            if (order := poll(consumer)) is not None:
                append(order.value() or b"")
                try:
                    consumer.commit(message=order, asynchronous=False)
                except KafkaException:
                    logging.exception("the order may be delivered again")


if __name__ == "__main__":
    main()
