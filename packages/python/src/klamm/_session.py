"""Runs steps, and rewrites their messages for a test that has not written scenario text."""

from __future__ import annotations

from collections.abc import Sequence
from textwrap import dedent
from typing import Any

from klamm import _source
from klamm._api import Api, Origin
from klamm._errors import ExpectationError, RefusedError
from klamm._line import Line
from klamm._running_test import RunningTest

__tracebackhide__ = True


class Session:
    """The step session of a cluster."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._origins = api.fault_origins

    def inject(self, step: str | Sequence[Line]) -> list[dict[str, Any]]:
        """Runs a fault step, and returns its faults."""
        faults: list[dict[str, Any]] = self._post("faults", "step", step)
        origin = Origin(_source.location(), isinstance(step, str), RunningTest.current)
        self._origins.update({fault["id"]: origin for fault in faults})
        return faults

    def run(self, steps: str | Sequence[Line]) -> list[dict[str, Any]]:
        """Runs steps, and returns their results. Raises ExpectationError if one fails."""
        return self._results(self._post("steps", "steps", steps), is_text=isinstance(steps, str))

    def play(self) -> list[dict[str, Any]]:
        """Like `run`, for the steps of the cluster's scenario."""
        return self._results(self._api.post("steps", "play"), is_text=True)

    def _results(self, outcome: dict[str, Any], *, is_text: bool) -> list[dict[str, Any]]:
        origin = Origin(_source.location(), is_text, RunningTest.current)
        for fault in self._api.get("faults"):
            self._origins.setdefault(fault["id"], origin)
        rows: list[dict[str, Any]] = outcome["steps"]
        if not outcome["passed"]:
            message = None if origin.is_text else outcome.get("message_without_lines")
            raise ExpectationError(dedent(message or outcome["message"]), rows)
        return rows

    def end(self, *path: str) -> None:
        """Ends the session with this request. Raises ExpectationError if a fault never fired."""
        ended = self._api.post(*path)
        if ended["passed"]:
            return
        if failures := [failure for failure in ended["failures"] if self._must_fire(failure)]:
            raise ExpectationError("\n".join(map(self._describe, failures)))

    def reset(self) -> None:
        """Resets the cluster, which then reuses the IDs of faults."""
        self._api.post("reset")
        self._origins.clear()

    def _must_fire(self, failure: dict[str, Any]) -> bool:
        origin = self._origins.get(failure.get("fault_id", -1))
        return not (origin and origin.test and origin.test.was_interrupted)

    def _describe(self, failure: dict[str, Any]) -> str:
        """Describes a failure, with the line of the test that injected its fault."""
        what, expected = failure["what"], failure["expected"]
        if origin := self._origins.get(failure.get("fault_id", -1)):
            if not origin.is_text:
                what = failure["fault"]
                expected = (
                    "it fires at least once, or is marked with may_not_fire() "
                    "(may_not_fire=True in a step)"
                )
            if origin.location:
                what += f", injected at {origin.location}"
        return f"{what}\n    expected  {expected}\n    actual    {failure['actual']}"

    def _post(self, path: str, field: str, steps: str | Sequence[Line]) -> Any:
        if isinstance(steps, str):
            return self._api.post(path, body={field: steps})
        try:
            return self._api.post(path, body={field: [line.json() for line in steps]})
        except RefusedError as error:
            message = "\n".join(map(_diagnostic, error.errors))
            error.args = (message or dedent(error._message_without_lines),)
            raise


def _diagnostic(error: dict[str, Any]) -> str:
    return f"{error['message']} ({error['label']})" + (
        f"; {error['help']}" if error["help"] else ""
    )
