"""Waits for records and consumer groups."""

from __future__ import annotations

from abc import ABC, abstractmethod

from klamm._api import Api
from klamm._line import Time, as_time
from klamm._state import Record

__tracebackhide__ = True


class Waits(ABC):
    """The methods of a cluster that wait for records and consumer groups.

    They block in real time. After the timeout, they raise a `WaitTimeoutError` that states what
    blocks the wait. The topic and the group do not have to exist yet.
    """

    @property
    @abstractmethod
    def _api(self) -> Api: ...

    def wait_for_records(self, topic: str, count: int, timeout: Time = "30s") -> list[Record]:
        """Waits until a topic has at least `count` records that a `read_committed` consumer would
        read. Returns the records of all partitions, sorted by partition and offset.
        """
        path = ("topics", topic, "committed-records")
        records = self._api.get(*path, count=count, timeout=as_time(timeout))
        return [Record.of(record) for record in records]

    def wait_until_consuming(self, group: str, topic: str, timeout: Time = "30s") -> None:
        """Waits until a group will receive the next record of every partition of a topic, even with
        `auto.offset.reset=latest`. The group's consumers must keep polling meanwhile.
        """
        self._api.get("groups", group, "consuming", topic=topic, timeout=as_time(timeout))

    def wait_until_caught_up(self, group: str, timeout: Time = "30s") -> None:
        """Waits until a group's committed offsets have passed every record that a `read_committed`
        consumer would read from the group's partitions.
        """
        self._api.get("groups", group, "caught-up", timeout=as_time(timeout))
