"""Produces records without a Kafka client."""

from __future__ import annotations

import base64
import dataclasses
import json
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, dataclass
from typing import Any

from klamm._api import Api

__tracebackhide__ = True
#: The headers of a new record. Pairs can repeat a name.
type Headers = Mapping[str, object] | Iterable[tuple[str, object]]
BINARY_TYPES = (bytes, bytearray, memoryview)


@dataclass(frozen=True)
class NewRecord:
    """A record for `produce_all`. The fields are the arguments of `produce`."""

    value: object
    _: KW_ONLY
    key: object = None
    headers: Headers = ()
    partition: int | None = None
    subject: str | None = None
    version: int | None = None


@dataclass(frozen=True, slots=True)
class RecordMetadata:
    """The position at which a record was written."""

    partition: int
    offset: int


class Produce(ABC):
    """The methods of a cluster that write records."""

    @property
    @abstractmethod
    def _api(self) -> Api: ...

    def produce(
        self,
        topic: str,
        value: object,
        *,
        key: object = None,
        headers: Headers = (),
        partition: int | None = None,
        subject: str | None = None,
        version: int | None = None,
    ) -> RecordMetadata:
        """Writes a record to an existing topic with `acks=all`, and retries for up to 30 seconds.

        Bytes are sent as they are, and a value of `None` is a tombstone. A string is sent as text,
        and other plain data, such as a dict or a dataclass, as JSON. If the Schema Registry has the
        subject `TOPIC-key` or `TOPIC-value`, text and plain data are encoded with its schema.

        subject: selects another subject for the value
        version: selects a version of the value's subject; the default is the latest
        """
        record = NewRecord(
            value, key=key, headers=headers, partition=partition, subject=subject, version=version
        )
        return self.produce_all(topic, [record])[0]

    def produce_all(self, topic: str, records: Iterable[object]) -> list[RecordMetadata]:
        """Writes values or `NewRecord`s like `produce`, and returns their positions in order.

        Nothing is written if a record is invalid.
        """
        if isinstance(records, (str, Mapping, *BINARY_TYPES)):
            raise TypeError(
                f"produce_all takes a list of records, but got one {type(records).__name__}; "
                "put it in a list, or call produce"
            )
        body = {"records": [_request(record) for record in records]}
        written = self._api.post("topics", topic, "produce", body=body)["records"]
        return [RecordMetadata(record["partition"], record["offset"]) for record in written]


def _request(record: object) -> dict[str, Any]:
    """Converts a value or a `NewRecord` to a record of the control API."""
    if not isinstance(record, NewRecord):
        return _field("value", record)
    request: dict[str, Any] = _field("key", record.key) | _field("value", record.value)
    headers = record.headers.items() if isinstance(record.headers, Mapping) else record.headers
    request["headers"] = [{"key": name} | _field("value", value) for name, value in headers]
    if record.partition is not None:
        request["partition"] = record.partition
    if record.subject is not None or record.version is not None:
        request["value_schema"] = {"subject": record.subject, "version": record.version}
    return request


def _field(name: str, data: object) -> dict[str, str]:
    if data is None:
        return {}
    if isinstance(data, BINARY_TYPES):
        return {f"{name}_base64": base64.b64encode(data).decode()}
    return {name: data if isinstance(data, str) else _ENCODER.encode(data)}


def _plain_data(data: object) -> object:
    """Converts an object that `json` does not support."""
    if isinstance(data, NewRecord):
        raise TypeError("a NewRecord cannot be a key or a value; pass it to produce_all in a list")
    if dataclasses.is_dataclass(data) and not isinstance(data, type):
        return {field.name: getattr(data, field.name) for field in dataclasses.fields(data)}
    if isinstance(data, Mapping):
        return dict(data)
    raise TypeError(
        f"cannot convert {type(data).__name__} to JSON; use dicts, lists, dataclasses, strings, "
        "numbers and booleans, or serialize the whole key or value to bytes"
    )


_ENCODER = json.JSONEncoder(
    ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_plain_data
)
