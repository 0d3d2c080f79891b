"""The requests that clients have sent."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from klamm._state import known


@dataclass(frozen=True)
class AppliedFault:
    """A fault that fired at a request."""

    #: The fault's id.
    id: int
    #: What the fault did, such as `dropped the request`.
    effect: str


@dataclass(frozen=True)
class SentRequest:
    """A request that a client sent."""

    #: The cluster time at which the request arrived, in milliseconds.
    at_ms: float
    #: The `client.id`.
    client: str
    #: The id of the broker that received the request.
    broker: int
    #: The name of the API, such as `Produce`.
    api: str
    #: The API version.
    version: int
    #: The topics that the request is about.
    topics: list[str]
    #: The partitions, such as `orders-0`. An incremental fetch has all of its session.
    partitions: list[str]
    #: A description of the request's contents, such as its offsets and its group.
    summary: str
    #: `pending`, `responded`, `damaged`, `no-response`, `closed-by-broker` or `closed-by-client`.
    outcome: str
    #: The names of the error codes in the response.
    errors: list[str]
    #: The faults that fired at the request.
    faults: list[AppliedFault]


def parse_request(request: dict[str, Any]) -> SentRequest:
    """Builds a request from the control API's response."""
    faults = [known(AppliedFault, fault) for fault in request["faults"]]
    return known(SentRequest, request, faults=faults)
