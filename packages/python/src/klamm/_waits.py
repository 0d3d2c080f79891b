"""Waits for records and consumer groups."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable
from operator import attrgetter

from klamm._api import Api
from klamm._conditions import evaluated
from klamm._line import Time, as_time
from klamm._record import Record

__tracebackhide__ = True


class Waits(ABC):
    """The methods of a cluster that wait for records and consumer groups.

    They block in real time. After the timeout, they raise a `WaitTimeoutError` that states what
    blocks the wait. The topic and the group do not have to exist yet.
    """

    @property
    @abstractmethod
    def _api(self) -> Api: ...

    def wait_for_records(
        self,
        topic: str,
        count: int,
        timeout: Time = "30s",
        *,
        where: Callable[[Record], object] | None = None,
    ) -> list[Record]:
        """Waits until a topic has at least `count` records that a `read_committed` consumer would
        read. Returns the records of all partitions, sorted by partition and offset.

        On a shared cluster, the records of other tests are omitted.

        where: counts and returns only the records that meet this condition. It is called once for
            each record, and its exception ends the wait.
        """
        request = {"count": count, "has_condition": where is not None, "timeout": as_time(timeout)}
        matches: list[Record] = []
        cursor = None
        while True:
            progress = {"matched": len(matches), "cursor": cursor}
            page = self._api.post("topics", topic, "poll", body=request | progress)
            for record in map(Record.of, page["records"]):
                if where is None or evaluated(where(record), "wait_for_records"):
                    matches.append(record)
            cursor = page["cursor"]
            if page["complete"] and len(matches) >= count:
                matches.sort(key=attrgetter("partition", "offset"))
                return matches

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
