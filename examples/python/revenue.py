"""Adds up each day's orders. The totals and the offset are stored in one database transaction."""

import json
import logging
from contextlib import closing, suppress

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, TopicPartition

from common import bug, database, group_consumer, poll, shutdown_event


class Revenue:
    def __init__(self) -> None:
        self._db = database()
        self._day = 0
        # The offset and the amount of each order of the current day.
        self._buffer: list[tuple[int, int]] = []
        self._expected_offset = 0

    def on_assign(self, consumer: Consumer, partitions: list[TopicPartition]) -> None:
        (stored,) = self._db.execute("SELECT max(next_offset) FROM revenue").fetchone()
        self._expected_offset = stored or 0
        for partition in partitions:
            partition.offset = OFFSET_BEGINNING if stored is None else stored
        consumer.assign(partitions)

    def on_revoke(self, consumer: Consumer, partitions: list[TopicPartition]) -> None:
        if not bug("keeps-buffer-after-revocation"):
            self._buffer.clear()

    def handle(self, consumer: Consumer, message: Message) -> None:
        offset = message.offset() or 0
        if bug("assumes-no-offset-gaps") and offset != self._expected_offset:
            raise RuntimeError(f"expected offset {self._expected_offset}, but got {offset}")
        self._expected_offset = offset + 1
        try:
            order = json.loads(message.value() or b"")
        except ValueError:
            logging.exception("skipping offset %s", offset)
            return
        if self._buffer and order["day"] != self._day:
            self._close_day(consumer)
        self._day = order["day"]
        self._buffer.append((offset, order["cents"]))

    def _close_day(self, consumer: Consumer) -> None:
        last = self._buffer[-1][0]
        offset = last if bug("stores-last-offset") else last + 1
        total = sum(cents for _, cents in self._buffer)
        with self._db:
            self._db.execute("INSERT INTO revenue VALUES (?, ?, ?)", [self._day, total, offset])
        self._buffer.clear()
        # Only lag monitoring uses the group's offset.
        with suppress(KafkaException):
            consumer.commit(offsets=[TopicPartition("orders", 0, offset)], asynchronous=False)


def main() -> None:
    stopping, revenue = shutdown_event(), Revenue()
    with closing(group_consumer("revenue")) as consumer:
        consumer.subscribe(["orders"], on_assign=revenue.on_assign, on_revoke=revenue.on_revoke)
        while not stopping.is_set():
            if (message := poll(consumer)) is not None:
                revenue.handle(consumer, message)


if __name__ == "__main__":
    main()
