"""Exception classes."""

from __future__ import annotations

from typing import Any, ClassVar


class KlammError(Exception):
    """The base class of this package's operational errors."""


class KlammWarning(UserWarning):
    """A problem that does not prevent the cluster from starting, such as an ignored setting."""


class StartError(KlammError):
    """The cluster did not start."""


class BinaryNotFoundError(StartError):
    """The klamm binary was not found."""


class ClusterDeadError(KlammError):
    """The cluster is not running: it was closed, was killed, or crashed."""


class DecodeError(KlammError):
    """A record's key or value cannot be converted to plain data."""


class ExpectationError(AssertionError):
    """A step or condition failed, or a fault never fired.

    `steps` has the result of each step that ran, with the failed step last.
    """

    def __init__(self, message: str, steps: list[dict[str, Any]] | None = None) -> None:
        super().__init__(message)
        self.steps = steps or []


class RefusedError(KlammError):
    """The cluster rejected a request. `error` is Kafka's error name if there is one."""

    _kinds: ClassVar[dict[str, type[RefusedError]]] = {}

    def __init_subclass__(cls, error: str | None = None) -> None:
        if error is not None:
            RefusedError._kinds[error] = cls

    def __init__(self, error: str, message: str, errors: list[dict[str, Any]]) -> None:
        super().__init__(message)
        self.error = error
        self.errors = errors
        self._message_without_lines = message

    @staticmethod
    def of(answer: dict[str, Any]) -> RefusedError:
        """Creates the most specific exception for an error response."""
        error = answer["error"]
        kind = RefusedError._kinds.get(error, RefusedError)
        rejection = kind(error, answer["message"], answer.get("errors") or [])
        rejection._message_without_lines = answer.get("message_without_lines", answer["message"])
        return rejection


class UnknownTopicOrPartitionError(RefusedError, error="UNKNOWN_TOPIC_OR_PARTITION"):
    """The topic or partition does not exist."""


class TopicAlreadyExistsError(RefusedError, error="TOPIC_ALREADY_EXISTS"):
    """The topic already exists."""


class InvalidTopicError(RefusedError, error="INVALID_TOPIC_EXCEPTION"):
    """The topic name is invalid."""


class InvalidPartitionsError(RefusedError, error="INVALID_PARTITIONS"):
    """The partition count is invalid."""


class InvalidReplicationFactorError(RefusedError, error="INVALID_REPLICATION_FACTOR"):
    """The replication factor exceeds the number of brokers."""


class InvalidConfigError(RefusedError, error="INVALID_CONFIG"):
    """A configuration key is unknown, or its value is invalid."""


class BrokerIdNotRegisteredError(RefusedError, error="BROKER_ID_NOT_REGISTERED"):
    """The broker or controller does not exist."""


class MetricNotFoundError(RefusedError, error="METRIC_NOT_FOUND"):
    """The metric does not exist."""


class GroupIdNotFoundError(RefusedError, error="GROUP_ID_NOT_FOUND"):
    """The group does not exist."""


class ReplicaNotAvailableError(RefusedError, error="REPLICA_NOT_AVAILABLE"):
    """The broker is down, or has no replica of the partition."""


class InvalidRequestError(RefusedError, error="INVALID_REQUEST"):
    """The request is invalid."""


class InvalidStepsError(RefusedError, error="INVALID_STEPS"):
    """The steps are invalid, and none was run. `errors` has each error and its position."""


class ImpossibleError(RefusedError, error="IMPOSSIBLE"):
    """The operation is not possible in the cluster's current state."""


class NodeFailedError(RefusedError, error="NODE_FAILED"):
    """A node failed to perform the operation."""


class WaitTimeoutError(RefusedError, ExpectationError, error="TIMEOUT"):
    """A wait has timed out. This is also an `AssertionError`."""
