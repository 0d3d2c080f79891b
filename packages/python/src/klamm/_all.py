"""The public API of `klamm`."""

from klamm._clock import Clock
from klamm._cluster import Cluster
from klamm._errors import (
    BinaryNotFoundError,
    BrokerIdNotRegisteredError,
    ClusterDeadError,
    DecodeError,
    ExpectationError,
    GroupIdNotFoundError,
    ImpossibleError,
    InvalidConfigError,
    InvalidPartitionsError,
    InvalidReplicationFactorError,
    InvalidRequestError,
    InvalidStepsError,
    InvalidTopicError,
    KlammError,
    KlammWarning,
    MetricNotFoundError,
    NodeFailedError,
    RefusedError,
    ReplicaNotAvailableError,
    StartError,
    TopicAlreadyExistsError,
    UnknownTopicOrPartitionError,
    WaitTimeoutError,
)
from klamm._faults import Fault, Faults, Requests
from klamm._findings import Finding, FiredFault
from klamm._generated import Expected as expected
from klamm._generated import Kept as kept
from klamm._generated import Placed as placed
from klamm._line import Line
from klamm._node import Node
from klamm._produce import NewRecord, RecordMetadata
from klamm._record import Record
from klamm._requests import AppliedFault, SentRequest
from klamm._schema_registry import SchemaRegistryRequests
from klamm._state import (
    Event,
    Group,
    Log,
    Member,
    NodeState,
    Offset,
    Partition,
    Snapshot,
    Topic,
    TopicPartition,
)
from klamm._steps import StepLines

#: Builds steps without running them, for nested blocks: `at("10s", step.crash(1))`.
step = StepLines()

__all__ = [
    "AppliedFault",
    "BinaryNotFoundError",
    "BrokerIdNotRegisteredError",
    "Clock",
    "Cluster",
    "ClusterDeadError",
    "DecodeError",
    "Event",
    "ExpectationError",
    "Fault",
    "Faults",
    "Finding",
    "FiredFault",
    "Group",
    "GroupIdNotFoundError",
    "ImpossibleError",
    "InvalidConfigError",
    "InvalidPartitionsError",
    "InvalidReplicationFactorError",
    "InvalidRequestError",
    "InvalidStepsError",
    "InvalidTopicError",
    "KlammError",
    "KlammWarning",
    "Line",
    "Log",
    "Member",
    "MetricNotFoundError",
    "NewRecord",
    "Node",
    "NodeFailedError",
    "NodeState",
    "Offset",
    "Partition",
    "Record",
    "RecordMetadata",
    "RefusedError",
    "ReplicaNotAvailableError",
    "Requests",
    "SchemaRegistryRequests",
    "SentRequest",
    "Snapshot",
    "StartError",
    "Topic",
    "TopicAlreadyExistsError",
    "TopicPartition",
    "UnknownTopicOrPartitionError",
    "WaitTimeoutError",
    "expected",
    "kept",
    "placed",
    "step",
]

# Make tracebacks show the public module name.
for _name in __all__:
    if isinstance(_kind := globals()[_name], type) and issubclass(_kind, Exception):
        _kind.__module__ = "klamm"
