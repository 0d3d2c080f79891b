"""Converts cluster options to the arguments of `klamm serve`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

# Hide this module's frames, so that failures point at the test.
__tracebackhide__ = True
#: Stands for the absence of `--port=0`. It is not passed to klamm.
PUBLISHED_PORTS = "--published-ports"
#: The options with which klamm writes or removes files when it shuts down gracefully. Those for
#: security create a directory of client configuration files.
WRITING_OPTIONS = {"--data-dir", "--record", "--trace-file", "--user", "--secure"}


class ServeArguments:
    """The arguments that have been added so far."""

    def __init__(self) -> None:
        self._arguments: list[str] = []
        self._has_verbatim = False

    def flag(self, name: str, is_set: bool) -> None:
        """Adds an option without a value."""
        if is_set:
            self._arguments.append(f"--{name}")

    def single(self, name: str, value: object, default: object = None) -> None:
        """Adds an option, unless it has its default, which `--compose` or a proxy may reject."""
        if value is not None and value != default:
            self._arguments.append(f"--{name}={value}")

    def joined(self, name: str, values: Sequence[object]) -> None:
        """Adds one option with all values."""
        self.single(name, ",".join(map(str, values)), default="")

    def repeated(self, name: str, values: Sequence[str], parameter: str) -> None:
        """Adds an option for each value."""
        _require_list(values, parameter)
        self._arguments += [f"--{name}={value}" for value in values]

    def pairs(self, name: str, values: Mapping[str, object] | None, separator: str) -> None:
        """Adds an option for each key."""
        for key, value in (values or {}).items():
            self._arguments.append(f"--{name}={key}{separator}{plain(value)}")

    def verbatim(self, values: Sequence[str], parameter: str) -> None:
        """Adds complete arguments."""
        _require_list(values, parameter)
        self._arguments += values
        self._has_verbatim = bool(values)

    def may_write_files(self) -> bool:
        """Returns whether klamm must be shut down gracefully."""
        return self._has_verbatim or not WRITING_OPTIONS.isdisjoint(self._names())

    def to_list(self) -> list[str]:
        """Returns the arguments. They ask for free ports, unless they determine the ports."""
        has_ports = not {"--port", PUBLISHED_PORTS}.isdisjoint(self._names())
        arguments = [argument for argument in self._arguments if argument != PUBLISHED_PORTS]
        return arguments if has_ports else ["--port=0", *arguments]

    def _names(self) -> list[str]:
        return [argument.partition("=")[0] for argument in self._arguments]


def plain(value: object) -> str:
    """Formats a value as Kafka's configuration expects it."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def _require_list(values: Sequence[str], parameter: str) -> None:
    if isinstance(values, str):
        raise TypeError(f"{parameter} must be a list of strings: [{values!r}]")
