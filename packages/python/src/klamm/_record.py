"""The records that a test reads."""

from __future__ import annotations

import base64
import json
import sys
from dataclasses import dataclass, field
from typing import Any, NamedTuple, NoReturn

from klamm._errors import DecodeError

__tracebackhide__ = True


class Decoded(NamedTuple):
    """The result of decoding a key or value that has a schema id."""

    json: str | None
    error: str | None


@dataclass(frozen=True, slots=True, repr=False)
class Record:
    """A record stored in a log. It keeps only the bytes, and converts them on each access."""

    offset: int
    leader_epoch: int
    #: The key, exactly as it was produced.
    key_bytes: bytes | None
    #: The value, exactly as it was produced, or `None` for a tombstone.
    value_bytes: bytes | None
    #: Whether the record is a transaction marker.
    control: bool
    #: The timestamp in milliseconds since the Unix epoch, or -1 if the record has none.
    timestamp: int = field(default=-1, compare=False)
    #: `CreateTime` or `LogAppendTime`.
    timestamp_type: str = field(default="CreateTime", compare=False)
    #: The headers as pairs of key and value, in order.
    headers: list[tuple[str, bytes | None]] = field(default_factory=list, compare=False)
    #: The index of the record's partition.
    partition: int = field(default=-1, compare=False)
    _decoded_key: Decoded | None = field(default=None, compare=False)
    _decoded_value: Decoded | None = field(default=None, compare=False)

    @staticmethod
    def of(response: dict[str, Any]) -> Record:
        """Parses a control API response."""
        return Record(
            offset=response["offset"],
            leader_epoch=response["leader_epoch"],
            key_bytes=_exact_bytes(response["key"], response["key_base64"]),
            value_bytes=_exact_bytes(response["value"], response["value_base64"]),
            control=response["control"],
            timestamp=response["timestamp"],
            timestamp_type=sys.intern(response["timestamp_type"]),
            headers=[
                (header["key"], _exact_bytes(header["value"], header["value_base64"]))
                for header in response.get("headers", ())
            ],
            partition=response["partition"],
            _decoded_key=_decoded(response.get("decoded_key"), response.get("key_error")),
            _decoded_value=_decoded(response.get("decoded_value"), response.get("value_error")),
        )

    @property
    def key(self) -> str | None:
        """The key as text. Bytes that are not UTF-8 are replaced."""
        return _text(self.key_bytes)

    @property
    def value(self) -> str | None:
        """The value as text, or `None` for a tombstone. Bytes that are not UTF-8 are replaced."""
        return _text(self.value_bytes)

    @property
    def key_base64(self) -> str | None:
        """The key in base64, if it is not UTF-8."""
        return _base64_if_binary(self.key_bytes)

    @property
    def value_base64(self) -> str | None:
        """The value in base64, if it is not UTF-8."""
        return _base64_if_binary(self.value_bytes)

    @property
    def decoded_key(self) -> Any:
        """The key as plain data, like `decoded_value`."""
        return self._decode("key", self.key_bytes, self._decoded_key)

    @property
    def decoded_value(self) -> Any:
        """The value as plain data, or `None` for a tombstone.

        A value with a schema id of the cluster's Schema Registry is decoded with that schema. Other
        text is parsed as JSON, or returned as it is if it is not JSON. Raises `DecodeError` if the
        value does not match its schema, or is binary and has no schema id.
        """
        return self._decode("value", self.value_bytes, self._decoded_value)

    def header(self, name: str) -> str | None:
        """Returns the value of the last header with this name as text, or `None`."""
        for key, value in reversed(self.headers):
            if key == name:
                return _text(value)
        return None

    def __repr__(self) -> str:
        key = _displayed(self.key_bytes, self._decoded_key)
        value = _displayed(self.value_bytes, self._decoded_value)
        headers = f", headers={self.headers}" if self.headers else ""
        control = ", control=True" if self.control else ""
        position = f"partition={self.partition}, offset={self.offset}"
        return f"Record({position}, key={key}, value={value}{headers}{control})"

    def _decode(self, part: str, data: bytes | None, decoded: Decoded | None) -> Any:
        if data is None:
            return None
        if decoded is not None:
            if decoded.json is None:
                raise self._decode_error(part, decoded.error)
            return json.loads(decoded.json)
        if _is_binary(data):
            reason = "it is binary, and has no schema id of the cluster's Schema Registry"
            raise self._decode_error(part, reason)
        text = data.decode()
        try:
            return json.loads(text, parse_constant=_reject_constant)
        except ValueError:
            return text

    def _decode_error(self, part: str, reason: str | None) -> DecodeError:
        return DecodeError(
            f"cannot decode the {part} at offset {self.offset} of partition {self.partition}: "
            f"{reason}; use {part}_bytes to read its bytes"
        )


def _exact_bytes(text: str | None, encoded: str | None) -> bytes | None:
    if encoded is not None:
        return base64.b64decode(encoded)
    return None if text is None else text.encode()


def _decoded(text: str | None, error: str | None) -> Decoded | None:
    return None if text is None and error is None else Decoded(text, error)


def _text(data: bytes | None) -> str | None:
    return None if data is None else data.decode(errors="replace")


def _is_binary(data: bytes) -> bool:
    try:
        data.decode()
    except UnicodeDecodeError:
        return True
    return False


def _base64_if_binary(data: bytes | None) -> str | None:
    return base64.b64encode(data).decode() if data and _is_binary(data) else None


def _displayed(data: bytes | None, decoded: Decoded | None) -> str:
    if decoded is not None and decoded.json is not None:
        return decoded.json
    return repr(data if data and _is_binary(data) else _text(data))


def _reject_constant(name: str) -> NoReturn:
    """Rejects `NaN` and `Infinity`, which Python's parser accepts although they are not JSON."""
    raise ValueError(name)
