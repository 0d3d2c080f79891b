"""Snapshots of cluster state."""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import Any


def known[T](kind: type[T], response: dict[str, Any], **changed: Any) -> T:
    """Builds a dataclass from a response, ignoring unknown fields."""
    names = [part.name for part in fields(kind)]  # type: ignore[arg-type]
    return kind(**{name: response.get(name) for name in names} | changed)


@dataclass(frozen=True)
class Log:
    """A replica's log. End offsets are exclusive."""

    broker: int
    leader_epoch: int
    log_start: int
    log_end: int
    high_watermark: int
    last_stable_offset: int


@dataclass(frozen=True)
class Partition:
    """A partition: the controller's metadata and each replica's log."""

    topic: str
    partition: int
    #: The leader's node ID, or `None` if there is no leader.
    leader: int | None
    leader_epoch: int
    partition_epoch: int
    #: The replicas, the preferred leader first.
    replicas: list[int]
    isr: list[int]
    elr: list[int]
    high_watermark: int | None
    log_end: int | None
    #: The log of each replica whose broker runs.
    logs: list[Log]

    @staticmethod
    def of(answer: dict[str, Any]) -> Partition:
        """Parses a control API response."""
        logs = [
            known(Log, log, log_start=log["log_start_offset"], log_end=log["log_end_offset"])
            for log in answer["logs"]
        ]
        return known(Partition, answer, log_end=answer["log_end_offset"], logs=logs)

    def __str__(self) -> str:
        end = "" if self.log_end is None else f"  log end {self.log_end}"
        mark = "" if self.high_watermark is None else f"  high watermark {self.high_watermark}"
        isr = ",".join(map(str, self.isr)) or "none"
        name, epoch = f"{self.topic}-{self.partition}", self.leader_epoch
        leader = "none" if self.leader is None else self.leader
        return f"{name}  leader {leader}  epoch {epoch}  ISR {isr}{end}{mark}"


@dataclass(frozen=True)
class Topic:
    """A topic."""

    name: str
    internal: bool
    partitions: list[Partition]

    @staticmethod
    def of(answer: dict[str, Any]) -> Topic:
        """Parses a control API response."""
        return known(
            Topic, answer, partitions=[Partition.of(part) for part in answer["partitions"]]
        )


@dataclass(frozen=True)
class TopicPartition:
    """A topic name and partition index."""

    topic: str
    partition: int


@dataclass(frozen=True)
class Member:
    """A member of a group."""

    id: str
    client_id: str
    #: The member's assigned partitions.
    assigned: list[TopicPartition] = field(default_factory=list)

    @staticmethod
    def of(answer: dict[str, Any]) -> Member:
        """Parses a control API response."""
        assigned = [known(TopicPartition, place) for place in answer["assigned"]]
        return known(Member, answer, assigned=assigned)


@dataclass(frozen=True)
class Offset:
    """An offset that a group has committed."""

    topic: str
    partition: int
    offset: int


@dataclass(frozen=True)
class Group:
    """A group, as seen by its coordinator."""

    id: str
    kind: str
    #: Kafka's name for the group state, such as `Stable` or `Empty`.
    state: str
    generation: int
    protocol: str | None
    coordinator: int
    members: list[Member]
    offsets: list[Offset]

    @staticmethod
    def of(answer: dict[str, Any]) -> Group:
        """Parses a control API response."""
        members = [Member.of(member) for member in answer["members"]]
        offsets = [known(Offset, offset) for offset in answer["offsets"]]
        return known(Group, answer, members=members, offsets=offsets)

    def __str__(self) -> str:
        members = ", ".join(member.client_id or member.id for member in self.members) or "none"
        offsets = [f"{entry.topic}-{entry.partition} at {entry.offset}" for entry in self.offsets]
        return (
            f"group {self.id}  {self.state}  generation {self.generation}  members {members}  "
            f"committed offsets {', '.join(offsets) or 'none'}"
        )


@dataclass(frozen=True)
class NodeState:
    """A broker or a controller."""

    id: int
    #: `broker` or `controller`.
    role: str
    address: str | None
    rack: str | None
    #: `up`, `down`, `paused`, `waiting` or `not-ready`.
    state: str
    up: bool
    fenced: bool | None


@dataclass(frozen=True)
class Event:
    """A trace event: a decision made by a node."""

    id: int
    #: The ID of the event that caused this one.
    cause: int | None
    #: The cluster time of the event, in nanoseconds.
    at: int
    node: int | None
    kind: str
    topic: str | None
    partition: int | None
    text: str


@dataclass(frozen=True)
class Snapshot:
    """The state of the whole cluster at one point in time. `str()` gives a summary."""

    active_controller: int | None
    ready: bool
    nodes: list[NodeState]
    topics: list[Topic]
    groups: list[Group]
    connections: int

    @staticmethod
    def of(answer: dict[str, Any]) -> Snapshot:
        """Parses a control API response."""
        return known(
            Snapshot,
            answer["cluster"] | answer,
            nodes=[known(NodeState, node) for node in answer["cluster"]["nodes"]],
            topics=[Topic.of(topic) for topic in answer["topics"]],
            groups=[Group.of(group) for group in answer["groups"]],
        )

    def __str__(self) -> str:
        nodes = ", ".join(
            f"{node.id} {node.state}{' (fenced)' if node.fenced else ''}" for node in self.nodes
        )
        topics = (topic for topic in self.topics if not topic.internal)
        partitions = [str(partition) for topic in topics for partition in topic.partitions]
        return "\n".join([f"nodes  {nodes}", *partitions, *map(str, self.groups)])
