"""Common failures, each injected with one call."""

from __future__ import annotations

from abc import ABC, abstractmethod

from klamm._faults import Fault, Faults
from klamm._line import Line, Scalar

__tracebackhide__ = True


class Recipes(ABC):
    """The methods of a cluster that inject a common failure.

    A method raises `RefusedError` if its failure cannot apply. One that waits for a client's
    request returns a `Fault`, which fails the test if it never fires. The scenario step of the same
    name has more options: `klamm.step.lose_ack("orders", client="shop", nth=2)`.
    """

    @property
    @abstractmethod
    def faults(self) -> Faults:
        """The cluster's faults."""

    def lose_ack(self, topic: str) -> Fault:
        """Handles a topic's next Produce request, but closes the connection instead of responding.

        The producer retries, which writes a duplicate unless it is idempotent.
        """
        return self._recipe("lose-ack", topic)

    def reject_produce(self, topic: str, error: str | None = None) -> Fault:
        """Rejects the next Produce request for a topic, and writes none of its records.

        The default error is INVALID_RECORD, which clients do not retry, so it reaches the
        application.
        """
        return self._recipe("reject-produce", topic, error=error)

    def lose_unreplicated_records(self, topic: str, partition: int) -> Fault:
        """Crashes a partition's leader after its next write, before any follower has the records.

        Records that were acknowledged with acks=1 are lost. Another replica takes over immediately,
        and the call fails if there is none.
        """
        return self._recipe("lose-unreplicated-records", f"{topic}-{partition}")

    def rebalance_mid_batch(self, group: str) -> Fault:
        """Evicts the group member that next commits a higher offset, just before that commit.

        The commit is rejected and the group rebalances, so the records since the previous commit
        are delivered again.
        """
        return self._recipe("rebalance-mid-batch", group)

    def redeliver(self, group: str, records: int = 1) -> None:
        """Evicts the members of a group, and rewinds each of its committed offsets.

        A running consumer notices at its next heartbeat or commit. Fails if the group has not
        consumed a record.
        """
        self._recipe("redeliver", group, records=records)

    def time_out_transaction(self, transactional_id: str) -> None:
        """Aborts a producer's open transaction, as its coordinator does after a timeout.

        Fails if the producer has no open transaction.
        """
        self._recipe("time-out-transaction", transactional_id)

    def time_out_next_transaction(self, transactional_id: str) -> Fault:
        """Times out the next transaction that a producer commits, just before the commit."""
        return self._recipe("time-out-next-transaction", transactional_id)

    def move_group_coordinator(self, group: str) -> None:
        """Moves a group's coordinator to another broker."""
        self._recipe("move-group-coordinator", group)

    def move_transaction_coordinator(self, transactional_id: str) -> None:
        """Moves a transactional id's coordinator to another broker."""
        self._recipe("move-transaction-coordinator", transactional_id)

    def insert_tombstone(self, topic: str, partition: int, key: str | None = None) -> None:
        """Appends a record with a null value.

        By default, it has the key of the partition's latest record.
        """
        self._recipe("insert-tombstone", f"{topic}-{partition}", key=key)

    def insert_poison_pill(self, topic: str, partition: int, key: str | None = None) -> None:
        """Appends a record whose value is not valid UTF-8, JSON or Protobuf.

        By default, it has the key of the partition's latest record.
        """
        self._recipe("insert-poison-pill", f"{topic}-{partition}", key=key)

    def restart_at_new_address(self, broker: int) -> None:
        """Crashes a broker if it is running, and starts it on a new port.

        The old port rejects connections.
        """
        self._recipe("restart-at-new-address", broker)

    def add_broker(self, broker: int, rack: str | None = None) -> None:
        """Starts a new broker with the given ID and an empty disk.

        As in Kafka, no existing partition moves to it.
        """
        self._recipe("add-broker", broker, rack=rack)

    def brokers_down(self) -> Fault:
        """Crashes every broker. Healing the fault starts them again."""
        return self.faults.inject("brokers-down")[0]

    def brokers_unresponsive(self) -> Fault:
        """Holds every request of a client until the fault is healed."""
        return self.faults.inject("brokers-unresponsive")[0]

    def not_enough_replicas(self, topic: str) -> Fault:
        """Rejects a topic's writes with acks=all with NOT_ENOUGH_REPLICAS, until it is healed."""
        return self._recipe("not-enough-replicas", topic)

    def expire_credentials(self) -> Fault:
        """Closes the clients' connections, and rejects SASL authentication until it is healed."""
        return self.faults.inject("expire-credentials")[0]

    def rolling_restart(self) -> None:
        """Restarts each broker gracefully, and waits until all replicas are in sync after each."""
        self.faults.inject("rolling-restart")

    def recreate_topic(self, topic: str) -> None:
        """Deletes a topic, and creates it again with the same replicas and configuration."""
        self.faults.inject(Line.of("recreate-topic", [topic], {}))

    def _recipe(self, keyword: str, subject: Scalar, **options: Scalar | None) -> Fault:
        return self.faults.inject(Line.of(keyword, [subject], options))[0]
