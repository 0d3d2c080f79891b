"""Step methods that either run a step or build a line for a nested block."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from klamm._generated import Steps
from klamm._line import Line, Scalar

__tracebackhide__ = True


class StepLines(Steps[Line]):
    """Step methods that return a line without running it."""

    def _line(
        self,
        keyword: str,
        args: Sequence[Scalar | None],
        props: Mapping[str, Scalar | None],
        block: Sequence[Line] = (),
    ) -> Line:
        return Line.of(keyword, args, props, block)


class StepRunner(Steps[dict[str, Any]]):
    """Step methods that run the step immediately and return its result."""

    def __init__(self, play: Callable[[Sequence[Line]], list[dict[str, Any]]]) -> None:
        self._play = play

    def _line(
        self,
        keyword: str,
        args: Sequence[Scalar | None],
        props: Mapping[str, Scalar | None],
        block: Sequence[Line] = (),
    ) -> dict[str, Any]:
        rows = self._play([Line.of(keyword, args, props, block)])
        return rows[-1] if rows else {}
