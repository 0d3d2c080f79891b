"""A scenario line as structured values, so that strings need no quoting."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal

type Scalar = bool | int | float | str
#: A duration: a string with a unit such as `"10s"` or `"250ms"`, seconds, or a `timedelta`.
type Time = str | int | float | timedelta
#: Node ids: one, several, or `"none"`.
type Nodes = int | str | Sequence[int]
type NodeOrNone = int | Literal["none"]
#: A node ID, or a keyword such as `"clients"`.
type Peer = int | str

UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0, "d": 86400.0}


@dataclass(frozen=True)
class Line:
    """A scenario line: its keyword, arguments, properties and nested block."""

    keyword: str
    args: tuple[Scalar, ...] = ()
    props: Mapping[str, Scalar] | None = None
    block: tuple[Line, ...] = ()

    @staticmethod
    def of(
        keyword: str,
        args: Sequence[Scalar | None],
        props: Mapping[str, Scalar | None],
        block: Sequence[Line] = (),
    ) -> Line:
        """Builds a line, omitting arguments and properties that are `None`."""
        given = {name: value for name, value in props.items() if value is not None}
        return Line(keyword, tuple(arg for arg in args if arg is not None), given, tuple(block))

    def json(self) -> dict[str, Any]:
        """Returns the line in the control API's format."""
        return {
            "keyword": self.keyword,
            "args": list(self.args),
            "props": dict(self.props or {}),
            "block": [line.json() for line in self.block],
        }


def as_time(value: Time | None) -> str | None:
    """Formats a duration with a unit."""
    if value is None or isinstance(value, str):
        return value
    return f"{round(seconds(value) * 1e6)}us"


def seconds(value: Time) -> float:
    """Converts a duration to seconds."""
    if isinstance(value, timedelta):
        return value.total_seconds()
    if not isinstance(value, str):
        return float(value)
    parts = re.fullmatch(r"\s*(\d+(?:\.\d+)?)\s*(ns|us|ms|s|m|h|d)\s*", value)
    if parts is None:
        raise ValueError(
            f"expected a duration with a unit, such as 10s or 250ms, but got {value!r}"
        )
    return float(parts[1]) * UNITS[parts[2]]


def as_nodes(value: Nodes | None) -> int | str | None:
    """Formats node IDs in scenario syntax."""
    if value is None or isinstance(value, (int, str)):
        return value
    return ",".join(map(str, value)) or "none"


def many[T](value: T | Sequence[T]) -> list[T]:
    """Converts a single value or a sequence to a list."""
    return list(value) if isinstance(value, (list, tuple)) else [value]  # type: ignore[list-item]
