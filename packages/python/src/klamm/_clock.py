"""The cluster's clock."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

from klamm._api import Api
from klamm._line import Time, as_time


class Clock:
    """The cluster's clock. By default it follows real time."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def advance(self, by: Time) -> None:
        """Advances the clock immediately. Timers that become due fire in order, each at its
        scheduled time.
        """
        self._api.post("clock", "advance", body={"by": as_time(by)})

    def pause(self) -> None:
        """Pauses the clock. Requests are still served."""
        self._api.post("clock", "pause")

    def resume(self) -> None:
        """Resumes a paused clock."""
        self._api.post("clock", "resume")

    def scale(self, scale: float) -> None:
        """Sets the speed of the clock, as a multiple of real time."""
        self._api.post("clock", "scale", body={"scale": scale})

    @property
    def elapsed(self) -> timedelta:
        """The cluster time since the cluster started."""
        return timedelta(milliseconds=self._now()["elapsed_ms"])

    @property
    def now(self) -> datetime:
        """The cluster's wall-clock time."""
        return datetime.fromtimestamp(self._now()["time_ms"] / 1e3, UTC)

    @property
    def paused(self) -> bool:
        """Whether the clock is paused."""
        return bool(self._now()["paused"])

    def _now(self) -> dict[str, Any]:
        now: dict[str, Any] = self._api.get("clock")
        return now
