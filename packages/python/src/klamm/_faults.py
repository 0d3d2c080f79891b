"""Fault injection and fault handles."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from klamm._api import Api
from klamm._generated import RequestWords
from klamm._line import Line, Scalar, Time, as_time
from klamm._requests import SentRequest, parse_request
from klamm._session import Session

__tracebackhide__ = True


class Fault:
    """A fault that was injected."""

    def __init__(self, api: Api, answer: dict[str, Any]) -> None:
        self._api = api
        self.id: int = answer["id"]
        self.text: str = answer["text"]

    def __repr__(self) -> str:
        return f"<klamm fault {self.id}: {self.text}>"

    @property
    def fired(self) -> int:
        """The number of times the fault has fired."""
        return int(self._now()["fired"])

    @property
    def held(self) -> int:
        """The number of messages that the fault currently holds."""
        return int(self._now()["held"])

    @property
    def armed(self) -> bool:
        """Whether the fault can still fire."""
        return bool(self._now()["armed"])

    def wait_until_fired(self, times: int = 1, timeout: Time = "30s") -> None:
        """Waits in real time until the fault has fired at least `times` times."""
        self._api.get("faults", self.id, "fired", times=times, timeout=as_time(timeout))

    def heal(self) -> None:
        """Removes the fault and releases the messages that it holds."""
        self._api.delete("faults", self.id)

    def _now(self) -> dict[str, Any]:
        now: dict[str, Any] = self._api.get("faults", self.id)
        return now


class Faults:
    """The faults of a cluster."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def inject(self, step: str | Line) -> list[Fault]:
        """Injects faults with a step, such as `"cut 1 100"` or `klamm.step.cut(1, 100)`."""
        faults = Session(self._api).inject(step if isinstance(step, str) else [step])
        return [Fault(self._api, fault) for fault in faults]

    def heal(self) -> None:
        """Heals all faults and releases the messages that they hold."""
        self._api.delete("faults")


class Requests(RequestWords["Requests", Fault]):
    """A request fault builder: add filters, then call an action or list the requests."""

    def __init__(
        self, faults: Faults, api: str | None, filters: Mapping[str, Scalar | None]
    ) -> None:
        self._faults = faults
        self._kind = api
        self._filters = dict(filters)

    def requests(self) -> list[SentRequest]:
        """Returns the matching requests that clients have sent in this test, oldest first.

        Raises `RefusedError` if the list would be incomplete.
        """
        return self.wait_for_requests(0)

    def wait_for_requests(self, count: int = 1, timeout: Time = "30s") -> list[SentRequest]:
        """Waits in real time for at least `count` matching requests, and returns all of them."""
        query = self._filters | {"api": self._kind, "count": count, "timeout": as_time(timeout)}
        return [parse_request(request) for request in self._faults._api.get("requests", **query)]

    def _filter(self, name: str, value: Scalar | None) -> Requests:
        return Requests(self._faults, self._kind, self._filters | {name: value})

    def _inject(self, name: str, value: Scalar | None) -> Fault:
        line = Line.of("fault", [self._kind], self._filters | {name: value})
        return self._faults.inject(line)[0]
