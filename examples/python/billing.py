"""Charges the customer for each order."""

import json
import logging
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from confluent_kafka import KafkaException, Message

from common import bug, database, group_consumer, poll, shutdown_event

# The time that the payment provider takes to respond.
PAYMENT_SECONDS = 0.25


def decode(message: Message) -> int | None:
    """Returns the order's id, or None for a record that is not an order."""
    value = message.value()
    if value is None:
        if bug("fails-on-tombstone"):
            raise TypeError("an order must not be null")
        return None
    try:
        return int(json.loads(value)["order"])
    except ValueError:
        if bug("loops-on-poison-record"):
            raise
        logging.exception("skipping offset %s", message.offset())
        return None


def charge(order: int | None) -> None:
    if order is None:
        return
    time.sleep(PAYMENT_SECONDS)
    with closing(database()) as db, db:
        is_charged = db.execute("SELECT 1 FROM charges WHERE order_id = ?", [order]).fetchone()
        if not is_charged or bug("double-charge"):
            db.execute("INSERT INTO charges VALUES (?)", [order])


def main() -> None:
    stopping = shutdown_event()
    reset = "latest" if bug("resets-to-latest") else "earliest"
    consumer = group_consumer("billing", {"auto.offset.reset": reset})
    consumer.subscribe(["orders"])
    with closing(consumer), ThreadPoolExecutor(4) as workers:
        while not stopping.is_set():
            if (message := poll(consumer)) is None:
                continue
            order = decode(message)
            if not bug("commits-before-processing"):
                charged = workers.submit(charge, order)
                if not bug("commits-past-unfinished-work"):
                    charged.result()
            try:
                consumer.commit(message=message, asynchronous=False)
            except KafkaException:
                # The partition has moved. Its next owner gets the order again.
                logging.exception("the commit failed")
                if bug("stops-after-failed-commit"):
                    return
            if bug("commits-before-processing"):
                charge(order)


if __name__ == "__main__":
    main()
