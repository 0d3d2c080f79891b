"""The steps of the scenario language as methods.

Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence

from klamm._line import Line, NodeOrNone, Nodes, Peer, Scalar, Time, as_nodes, as_time, many

__tracebackhide__ = True


class Steps[T](ABC):
    """Every step, as a method."""

    @abstractmethod
    def _line(
        self,
        keyword: str,
        args: Sequence[Scalar | None],
        props: Mapping[str, Scalar | None],
        block: Sequence[Line] = (),
    ) -> T: ...

    def producer(
        self,
        name: str,
        *,
        acks: Peer | None = None,
        idempotence: bool | None = None,
        retries: int | None = None,
        retry_backoff: Time | None = None,
        request_timeout: Time | None = None,
        delivery_timeout: Time | None = None,
        transactional_id: str | None = None,
        transaction_timeout: Time | None = None,
        transaction_version: int | None = None,
        user: str | None = None,
        password: str | None = None,
        mechanism: str | None = None,
        renews: bool | None = None,
        java_defaults: bool | None = None,
    ) -> T:
        """Declares a producer, which sends records only when a step requests it. By default it
        does not retry, so that every error is visible.

        acks: `acks` (default: all)
        idempotence: `enable.idempotence` (default: True with acks=all, otherwise False)
        retries: the number of retries after a retriable error (default: 0); if it is set, it
            also limits the retries of a transaction step after request timeouts
        retry_backoff: `retry.backoff.ms` (default: 100ms)
        request_timeout: `request.timeout.ms` (default: 30s)
        delivery_timeout: `delivery.timeout.ms` (default: 2m)
        transactional_id: `transactional.id`, which makes the producer transactional
        transaction_timeout: `transaction.timeout.ms` (default: 1m)
        transaction_version: the transaction protocol: 2 (KIP-890), or 1 as in clients before
            4.0 (default: 2 for Kafka 4.0 and later, otherwise 1)
        user: authenticate as this user with SASL (default: connect without authentication)
        password: the password (default: the user's password at this point of the scenario)
        mechanism: `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default:
            SCRAM-SHA-256)
        renews: re-authenticate before the session expires, as clients do since Kafka 2.2
            (default: True)
        java_defaults: behave like the Java producer: retry until the delivery timeout,
            double the backoff up to 1s, cache leaders for 5m or until a request fails, and keep
            at most 5 requests per partition in flight (default: False)
        """
        return self._line(
            "producer",
            [name],
            {
                "acks": acks,
                "idempotence": idempotence,
                "retries": retries,
                "retry-backoff": as_time(retry_backoff),
                "request-timeout": as_time(request_timeout),
                "delivery-timeout": as_time(delivery_timeout),
                "transactional-id": transactional_id,
                "transaction-timeout": as_time(transaction_timeout),
                "transaction-version": transaction_version,
                "user": user,
                "password": password,
                "mechanism": mechanism,
                "renews": renews,
                "java-defaults": java_defaults,
            },
        )

    def consumer(
        self,
        name: str,
        *,
        isolation: str | None = None,
        rack: str | None = None,
        reset: str | None = None,
        group: str | None = None,
        instance: str | None = None,
        protocol: str | None = None,
        session_timeout: Time | None = None,
        heartbeat: Time | None = None,
        max_poll_interval: Time | None = None,
        assignor: str | None = None,
        request_timeout: Time | None = None,
        user: str | None = None,
        password: str | None = None,
        mechanism: str | None = None,
        renews: bool | None = None,
        metadata_max_age: Time | None = None,
    ) -> T:
        """Declares a consumer, which acts only when a step requests it. With `consume`, it sends
        plain fetches, so that every error is visible. With `assign`, `subscribe` and `poll`, it
        behaves like Kafka's consumer.

        isolation: `isolation.level`: read_uncommitted or read_committed (default:
            read_uncommitted)
        rack: `client.rack`
        reset: `auto.offset.reset`: latest, earliest or none (default: latest)
        group: `group.id`
        instance: `group.instance.id`
        protocol: `group.protocol`: classic or consumer (default: classic)
        session_timeout: `session.timeout.ms` (default: 45s); with protocol=consumer, the
            broker sets it
        heartbeat: `heartbeat.interval.ms` (default: 3s); with protocol=consumer, the broker
            sets it
        max_poll_interval: `max.poll.interval.ms` (default: 5m)
        assignor: the assignor: range (default) or cooperative-sticky; with
            protocol=consumer, `group.remote.assignor`: uniform (default) or range
        request_timeout: `request.timeout.ms` (default: 30s)
        user: authenticate as this user with SASL (default: connect without authentication)
        password: the password (default: the user's password at this point of the scenario)
        mechanism: `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default:
            SCRAM-SHA-256)
        renews: re-authenticate before the session expires, as clients do since Kafka 2.2
            (default: True)
        metadata_max_age: `metadata.max.age.ms` (default: 5m)
        """
        return self._line(
            "consumer",
            [name],
            {
                "isolation": isolation,
                "rack": rack,
                "reset": reset,
                "group": group,
                "instance": instance,
                "protocol": protocol,
                "session-timeout": as_time(session_timeout),
                "heartbeat": as_time(heartbeat),
                "max-poll-interval": as_time(max_poll_interval),
                "assignor": assignor,
                "request-timeout": as_time(request_timeout),
                "user": user,
                "password": password,
                "mechanism": mechanism,
                "renews": renews,
                "metadata-max-age": as_time(metadata_max_age),
            },
        )

    def note(
        self,
        *prose: str,
    ) -> T:
        """Adds a note to the report. A line that consists only of a quoted string is also a
        note.
        """
        return self._line(
            "note",
            [*prose],
            {},
        )

    def alter_user(
        self,
        user: str,
        *,
        password: str | None = None,
        error: str | None = None,
    ) -> T:
        """Sets a user's SCRAM password, creating the user if necessary. Existing clients keep
        their old password, and PLAIN keeps the passwords that the cluster started with.

        password: the new password (required); it is hidden in reports
        error: the expected error (default: NONE)
        """
        return self._line(
            "alter-user",
            [user],
            {
                "password": password,
                "error": error,
            },
        )

    def delete_user(
        self,
        user: str,
        *,
        error: str | None = None,
    ) -> T:
        """Deletes a user's SCRAM credentials. Authenticated connections remain valid until their
        sessions expire.

        error: the expected error (default: NONE)
        """
        return self._line(
            "delete-user",
            [user],
            {
                "error": error,
            },
        )

    def create_acl(
        self,
        permission: str,
        user: str,
        *operation: str,
        topic: str | None = None,
        group: str | None = None,
        transactional_id: str | None = None,
        cluster: bool | None = None,
        prefixed: bool | None = None,
        host: str | None = None,
        error: str | None = None,
    ) -> T:
        """Creates ACLs, with the same syntax as `acl`.

        topic: apply to this topic, or "*" for all topics
        group: apply to this group
        transactional_id: apply to this transactional id
        cluster: apply to the cluster resource
        prefixed: match all resources whose names start with the given name (default: False)
        host: apply only to clients from this address or network (default: any host)
        error: the expected error (default: NONE)
        """
        return self._line(
            "create-acl",
            [permission, user, *operation],
            {
                "topic": topic,
                "group": group,
                "transactional-id": transactional_id,
                "cluster": cluster,
                "prefixed": prefixed,
                "host": host,
                "error": error,
            },
        )

    def delete_acl(
        self,
        permission: str,
        user: str,
        *operation: str,
        topic: str | None = None,
        group: str | None = None,
        transactional_id: str | None = None,
        cluster: bool | None = None,
        prefixed: bool | None = None,
        host: str | None = None,
        error: str | None = None,
    ) -> T:
        """Deletes existing ACLs. Specify them exactly as they were created.

        topic: apply to this topic, or "*" for all topics
        group: apply to this group
        transactional_id: apply to this transactional id
        cluster: apply to the cluster resource
        prefixed: match all resources whose names start with the given name (default: False)
        host: apply only to clients from this address or network (default: any host)
        error: the expected error (default: NONE)
        """
        return self._line(
            "delete-acl",
            [permission, user, *operation],
            {
                "topic": topic,
                "group": group,
                "transactional-id": transactional_id,
                "cluster": cluster,
                "prefixed": prefixed,
                "host": host,
                "error": error,
            },
        )

    def send(
        self,
        producer: str,
        *record: str,
        to: str | None = None,
        count: int | None = None,
        prefix: str | None = None,
        acks: Peer | None = None,
        broker: int | None = None,
        batch: bool | None = None,
        key: str | None = None,
        age: Time | None = None,
        ahead: Time | None = None,
        tombstone: bool | None = None,
        sequence: int | None = None,
        producer_epoch: int | None = None,
        size: int | None = None,
    ) -> T:
        """Sends records without waiting for their results. Each record is given as its value,
        which is also its name in `await` and in the `result` expectation. A record is sent as
        soon as the previous one has been sent, without waiting for its response.

        to: the partition; optional if the scenario has only one
        count: send this many generated records, named with `prefix` and numbered from 0
        prefix: with `count`: the prefix of the record names (default: r)
        acks: override the producer's `acks`
        broker: send to this broker even if it is not the leader, to simulate stale metadata
        batch: send all records in one batch (default: False, one batch per record)
        key: the key of the records; without `to`, it selects the partition as in Kafka's
            producer
        age: set the record timestamps this far in the past (default: 0s)
        ahead: set the record timestamps this far in the future (default: 0s)
        tombstone: send null values, which delete the key (default: False)
        sequence: use this sequence number for the first record, without changing the
            producer's own sequence
        producer_epoch: send this producer epoch instead of the producer's own
        size: pad each record with a header, so that its value and the padding have this many
            bytes
        """
        return self._line(
            "send",
            [producer, *record],
            {
                "to": to,
                "count": count,
                "prefix": prefix,
                "acks": acks,
                "broker": broker,
                "batch": batch,
                "key": key,
                "age": as_time(age),
                "ahead": as_time(ahead),
                "tombstone": tombstone,
                "sequence": sequence,
                "producer-epoch": producer_epoch,
                "size": size,
            },
        )

    def produce(
        self,
        producer: str,
        *record: str,
        to: str | None = None,
        count: int | None = None,
        prefix: str | None = None,
        acks: Peer | None = None,
        broker: int | None = None,
        batch: bool | None = None,
        key: str | None = None,
        age: Time | None = None,
        ahead: Time | None = None,
        tombstone: bool | None = None,
        sequence: int | None = None,
        producer_epoch: int | None = None,
        error: str | None = None,
        offset: int | None = None,
        within: Time | None = None,
        size: int | None = None,
    ) -> T:
        """Sends records, by default one per batch, and waits for their results. Every record
        must succeed unless `error` is given.

        to: the partition; optional if the scenario has only one
        count: send this many generated records, named with `prefix` and numbered from 0
        prefix: with `count`: the prefix of the record names (default: r)
        acks: override the producer's `acks`
        broker: send to this broker even if it is not the leader, to simulate stale metadata
        batch: send all records in one batch (default: False, one batch per record)
        key: the key of the records; without `to`, it selects the partition as in Kafka's
            producer
        age: set the record timestamps this far in the past (default: 0s)
        ahead: set the record timestamps this far in the future (default: 0s)
        tombstone: send null values, which delete the key (default: False)
        sequence: use this sequence number for the first record, without changing the
            producer's own sequence
        producer_epoch: send this producer epoch instead of the producer's own
        error: the expected error for every record (default: NONE)
        offset: the expected offset of the first record
        within: the maximum time to wait for the results (default: the producer's delivery
            timeout)
        size: pad each record with a header, so that its value and the padding have this many
            bytes
        """
        return self._line(
            "produce",
            [producer, *record],
            {
                "to": to,
                "count": count,
                "prefix": prefix,
                "acks": acks,
                "broker": broker,
                "batch": batch,
                "key": key,
                "age": as_time(age),
                "ahead": as_time(ahead),
                "tombstone": tombstone,
                "sequence": sequence,
                "producer-epoch": producer_epoch,
                "error": error,
                "offset": offset,
                "within": as_time(within),
                "size": size,
            },
        )

    def resend(
        self,
        producer: str,
        *record: str,
    ) -> T:
        """Sends records again without waiting for their results, as an application does after an
        error. They get new sequence numbers, so an idempotent producer writes them again too.
        """
        return self._line(
            "resend",
            [producer, *record],
            {},
        )

    def await_(
        self,
        producer: str,
        *record: str,
        error: str | None = None,
        offset: int | None = None,
        within: Time | None = None,
    ) -> T:
        """Waits for the results of the given records, or of all pending records if none are
        given. If none are pending either, it checks the results that no earlier step has
        checked.

        error: the expected error for every record (default: NONE)
        offset: the expected offset of the first record
        within: the maximum time to wait (default: the producer's delivery timeout)
        """
        return self._line(
            "await",
            [producer, *record],
            {
                "error": error,
                "offset": offset,
                "within": as_time(within),
            },
        )

    def transaction(
        self,
        producer: str,
        what: str,
        *,
        error: str | None = None,
        retry: bool | None = None,
        wait: bool | None = None,
        within: Time | None = None,
        producer_epoch: int | None = None,
    ) -> T:
        """Runs a transaction operation on a producer with a `transactional-id`. `init` gets a
        producer id and epoch, and fences earlier producers with the same transactional id.
        `begin` starts a transaction, which includes all records sent afterwards. `commit` and
        `abort` wait for the pending records and end the transaction.

        error: the expected error (default: NONE)
        retry: retry after a retriable error (default: True)
        wait: wait for the result; if False, only send the request (default: True)
        within: the maximum time to wait (default: 60s)
        producer_epoch: send this producer epoch instead of the producer's own
        """
        return self._line(
            "transaction",
            [producer, what],
            {
                "error": error,
                "retry": retry,
                "wait": wait,
                "within": as_time(within),
                "producer-epoch": producer_epoch,
            },
        )

    def send_offset(
        self,
        producer: str,
        partition: str | None = None,
        *,
        group: str | None = None,
        offset: int | None = None,
        as_: str | None = None,
        generation: int | None = None,
        member: str | None = None,
        error: str | None = None,
        retry: bool | None = None,
        within: Time | None = None,
    ) -> T:
        """Commits a group's offset as part of a producer's transaction.

        partition: a partition, such as t-0
        group: `group.id` (required)
        offset: the offset to commit, which is the next offset to read (required)
        as_: use the generation, member id and instance id of this consumer (`groupMetadata`)
        generation: the generation or member epoch of the member that consumed the records
            (default: -1)
        member: the id of the member that consumed the records
        error: the expected error (default: NONE)
        retry: retry after a retriable error (default: True)
        within: the maximum time to wait (default: 60s)
        """
        return self._line(
            "send-offset",
            [producer, partition],
            {
                "group": group,
                "offset": offset,
                "as": as_,
                "generation": generation,
                "member": member,
                "error": error,
                "retry": retry,
                "within": as_time(within),
            },
        )

    def write_epoch(
        self,
        producer: str,
        epoch: int,
        *,
        error: str | None = None,
    ) -> T:
        """Writes a record with this producer epoch for the producer's transactional id directly
        to `__transaction_state`, as an admin client can. The coordinator picks it up the next
        time that it loads its log. Use it to reach a high epoch without running that many
        transactions.

        epoch: a non-negative integer
        error: the expected error (default: NONE)
        """
        return self._line(
            "write-epoch",
            [producer, epoch],
            {
                "error": error,
            },
        )

    def consume(
        self,
        consumer: str,
        partition: str | None = None,
        *,
        from_: int | None = None,
        broker: int | None = None,
        epoch: int | None = None,
        last_epoch: int | None = None,
        max_wait: Time | None = None,
        wait: bool | None = None,
        every: Time | None = None,
        error: str | None = None,
    ) -> T:
        """Reads a partition up to the last offset that is visible to the consumer. It stops in
        front of a corrupt batch, with CORRUPT_MESSAGE.

        partition: a partition, such as t-0
        from_: the offset to fetch from (default: where the last `consume` stopped, initially
            0)
        broker: fetch from this broker even if it is not the leader
        epoch: the current leader epoch to send in the request
        last_epoch: the epoch of the last fetched record; if the log diverges, the result is
            DIVERGING_EPOCH with the end offset of that epoch
        max_wait: the maximum time that the broker waits for records (default: 0s)
        wait: wait for the read to finish; if False, check the result later with `consumed`
            (default: True)
        every: repeat the read in the background at this interval, at least 10ms, until the
            consumer's next `consume`
        error: the expected error (default: NONE)
        """
        return self._line(
            "consume",
            [consumer, partition],
            {
                "from": from_,
                "broker": broker,
                "epoch": epoch,
                "last-epoch": last_epoch,
                "max-wait": as_time(max_wait),
                "wait": wait,
                "every": as_time(every),
                "error": error,
            },
        )

    def list_offsets(
        self,
        consumer: str,
        partition: str | None = None,
        *,
        time: str | None = None,
        offset: int | None = None,
        broker: int | None = None,
        epoch: int | None = None,
        error: str | None = None,
    ) -> T:
        """Looks up an offset at a partition's leader (ListOffsets), like `offsetsForTimes`,
        `beginningOffsets`, `endOffsets` and `kafka-get-offsets.sh`. The latest offset is the
        high watermark, or the last stable offset for a consumer with isolation=read_committed.

        partition: a partition, such as t-0
        time: the offset to look up: the earliest, the latest, that of the record with the
            largest timestamp, or that of the first record no older than a duration (default:
            latest)
        offset: the expected offset; -1 if no record matches
        broker: send to this broker even if it is not the leader
        epoch: the current leader epoch to send in the request
        error: the expected error (default: NONE)
        """
        return self._line(
            "list-offsets",
            [consumer, partition],
            {
                "time": time,
                "offset": offset,
                "broker": broker,
                "epoch": epoch,
                "error": error,
            },
        )

    def advance(
        self,
        time: Time,
    ) -> T:
        """Advances time. For ten minutes or more, it skips idle periods that contain only
        routine activity, such as empty fetches, heartbeats and periodic checks.

        time: a duration, such as 30s or 250ms
        """
        return self._line(
            "advance",
            [as_time(time)],
            {},
        )

    def settle(
        self,
        *,
        within: Time | None = None,
    ) -> T:
        """Waits until every running replica is in sync and has the same log end offset and high
        watermark as its leader.

        within: the maximum time to wait (default: 60s)
        """
        return self._line(
            "settle",
            [],
            {
                "within": as_time(within),
            },
        )

    def at(
        self,
        time: Time,
        *block: Line,
    ) -> T:
        """Advances time until this long after the first step, then runs the block.

        time: a duration, such as 30s or 250ms
        """
        return self._line(
            "at",
            [as_time(time)],
            {},
            block,
        )

    def repeat(
        self,
        times: int,
        *block: Line,
    ) -> T:
        """Runs the block this many times. The records and faults that the block names get the
        iteration's number, from 0: `a` becomes `a0`, `a1` and so on, and `r1` becomes `r1-0`.
        Later lines of the block refer to them without the number. All `repeat` blocks together
        can expand to 100,000 steps.

        times: a non-negative integer
        """
        return self._line(
            "repeat",
            [times],
            {},
            block,
        )

    def create_topic(
        self,
        name: str,
        *block: Line,
        partitions: int | None = None,
        replication_factor: int | None = None,
        replicas: Nodes | None = None,
        api_version: int | None = None,
        error: str | None = None,
        wait: bool | None = None,
        config: Mapping[str, Scalar] | None = None,
    ) -> T:
        """Creates a topic.

        partitions: the number of partitions (default: 1)
        replication_factor: the number of replicas per partition, placed by the controller
        replicas: the replicas of every partition, starting with the preferred leader
        api_version: the CreateTopics version to use, to simulate an older client (default:
            7)
        error: the expected error (default: NONE)
        wait: wait for the result; if False, only send the request (default: True)
        config: configs, by their Kafka names
        """
        return self._line(
            "create-topic",
            [name],
            {
                "partitions": partitions,
                "replication-factor": replication_factor,
                "replicas": as_nodes(replicas),
                "api-version": api_version,
                "error": error,
                "wait": wait,
                **(config or {}),
            },
            block,
        )

    def delete_topic(
        self,
        name: str,
        *,
        error: str | None = None,
    ) -> T:
        """Deletes a topic.

        error: the expected error (default: NONE)
        """
        return self._line(
            "delete-topic",
            [name],
            {
                "error": error,
            },
        )

    def alter_config(
        self,
        topic: str | None = None,
        *,
        broker: int | None = None,
        group: str | None = None,
        error: str | None = None,
        config: Mapping[str, Scalar] | None = None,
    ) -> T:
        """Sets configuration keys of a topic, a group or one broker. If none of these is given,
        sets them for all brokers. The topic can be an internal one, once it exists.

        broker: alter the configuration of this broker, if no topic is given
        group: alter the configuration of this group, which does not have to exist yet
        error: the expected error (default: NONE)
        config: configs, by their Kafka names
        """
        return self._line(
            "alter-config",
            [topic],
            {
                "broker": broker,
                "group": group,
                "error": error,
                **(config or {}),
            },
        )

    def alter_quota(
        self,
        *,
        user: str | None = None,
        client_id: str | None = None,
        producer_byte_rate: int | None = None,
        consumer_byte_rate: int | None = None,
        controller_mutation_rate: int | None = None,
        error: str | None = None,
    ) -> T:
        """Sets the quotas of a user, a client id, or a combination of both. A value of 0 removes
        the quota. Unauthenticated clients are the user ANONYMOUS, and admin steps use the
        `client.id` klamm.

        user: the user, or <default> for every user without a specific quota
        client_id: the client id, which is the client's name in the scenario, or <default>
        producer_byte_rate: the produce limit in bytes per second, per broker
        consumer_byte_rate: the fetch limit in bytes per second, per broker
        controller_mutation_rate: the limit on partitions created and deleted per second
        error: the expected error (default: NONE)
        """
        return self._line(
            "alter-quota",
            [],
            {
                "user": user,
                "client-id": client_id,
                "producer_byte_rate": producer_byte_rate,
                "consumer_byte_rate": consumer_byte_rate,
                "controller_mutation_rate": controller_mutation_rate,
                "error": error,
            },
        )

    def add_partitions(
        self,
        topic: str,
        count: int,
        *,
        error: str | None = None,
    ) -> T:
        """Increases a topic's partition count to the given total.

        count: a non-negative integer
        error: the expected error (default: NONE)
        """
        return self._line(
            "add-partitions",
            [topic, count],
            {
                "error": error,
            },
        )

    def metadata(
        self,
        topic: str,
        *,
        create: bool | None = None,
        broker: int | None = None,
        error: str | None = None,
    ) -> T:
        """Requests a topic's metadata from a broker, as clients do to find the leaders before
        they produce or fetch.

        create: auto-create the topic if it does not exist (default: False)
        broker: the broker to query (default: the first that responds)
        error: the expected error: the topic's error, or else the first partition error
            (default: NONE)
        """
        return self._line(
            "metadata",
            [topic],
            {
                "create": create,
                "broker": broker,
                "error": error,
            },
        )

    def delete_records(
        self,
        partition: str,
        *,
        before: int | None = None,
        error: str | None = None,
    ) -> T:
        """Deletes the records of a partition below an offset.

        partition: a partition, such as t-0
        before: the first offset to keep (default: the high watermark)
        error: the expected error (default: NONE)
        """
        return self._line(
            "delete-records",
            [partition],
            {
                "before": before,
                "error": error,
            },
        )

    def abort_transaction(
        self,
        partition: str | None = None,
        *,
        start: int | None = None,
        error: str | None = None,
    ) -> T:
        """Manually aborts a transaction in one partition, like `kafka-transactions.sh abort`
        (KIP-664). It looks up the producer at the partition's leader and writes an abort marker
        there, bypassing the transaction coordinator.

        partition: a partition, such as t-0
        start: the start offset of the transaction (default: the earliest open transaction)
        error: the expected error, which is INVALID_TXN_STATE if no transaction is open
            (default: NONE)
        """
        return self._line(
            "abort-transaction",
            [partition],
            {
                "start": start,
                "error": error,
            },
        )

    def elect(
        self,
        how: str,
        partition: str | None = None,
        *,
        error: str | None = None,
    ) -> T:
        """Triggers a leader election of the given type: `preferred` or `unclean`.

        partition: a partition, such as t-0
        error: the expected error (default: NONE)
        """
        return self._line(
            "elect",
            [how, partition],
            {
                "error": error,
            },
        )

    def reassign(
        self,
        partition: str | None = None,
        *,
        to: Nodes | None = None,
        cancel: bool | None = None,
        error: str | None = None,
    ) -> T:
        """Starts or cancels a partition reassignment.

        partition: a partition, such as t-0
        to: the target replicas, starting with the preferred leader
        cancel: cancel the ongoing reassignment instead (default: False)
        error: the expected error (default: NONE)
        """
        return self._line(
            "reassign",
            [partition],
            {
                "to": as_nodes(to),
                "cancel": cancel,
                "error": error,
            },
        )

    def unregister(
        self,
        broker: int,
        *,
        error: str | None = None,
    ) -> T:
        """Unregisters a broker from the cluster.

        broker: a node id
        error: the expected error (default: NONE)
        """
        return self._line(
            "unregister",
            [broker],
            {
                "error": error,
            },
        )

    def upgrade_feature(
        self,
        feature: str,
        level: int,
        *,
        error: str | None = None,
    ) -> T:
        """Raises the level of a feature, as `kafka-features.sh upgrade` does.

        level: a non-negative integer
        error: the expected error (default: NONE)
        """
        return self._line(
            "upgrade-feature",
            [feature, level],
            {
                "error": error,
            },
        )

    def remove_voter(
        self,
        controller: int,
        *,
        error: str | None = None,
    ) -> T:
        """Removes a controller from the voters of the metadata quorum (KIP-853). This requires
        `kraft.version` 1.

        controller: a node id
        error: the expected error (default: NONE)
        """
        return self._line(
            "remove-voter",
            [controller],
            {
                "error": error,
            },
        )

    def for_versions(
        self,
        *release: str,
        block: Sequence[Line] = (),
    ) -> T:
        """Applies the block only to runs whose Kafka version matches one of the conditions, such
        as "3.6", ">=3.7" or "<4.0".

        release: a Kafka version in quotes, such as "3.6"
        """
        return self._line(
            "for-versions",
            [*release],
            {},
            block,
        )

    def expect(
        self,
        *block: Line,
    ) -> T:
        """Checks that all expectations in the block pass now."""
        return self._line(
            "expect",
            [],
            {},
            block,
        )

    def expect_eventually(
        self,
        *block: Line,
        within: Time | None = None,
        not_before: Time | None = None,
    ) -> T:
        """Waits until all expectations in the block pass at the same time.

        within: the maximum time to wait (default: 60s)
        not_before: the minimum time before the expectations may pass
        """
        return self._line(
            "expect-eventually",
            [],
            {
                "within": as_time(within),
                "not-before": as_time(not_before),
            },
            block,
        )

    def expect_always(
        self,
        *block: Line,
        during: Time | None = None,
    ) -> T:
        """Advances time, and checks that all expectations in the block pass at every moment.

        during: the duration of the check (required)
        """
        return self._line(
            "expect-always",
            [],
            {
                "during": as_time(during),
            },
            block,
        )

    def load(
        self,
        producer: str,
        *,
        to: str | None = None,
        topic: str | None = None,
        every: Time | None = None,
        during: Time | None = None,
        prefix: str | None = None,
        first: int | None = None,
        size: int | None = None,
    ) -> T:
        """Starts producing at a fixed rate in the background while the following steps run. Each
        record is sent in its own batch, outside any transaction. The load pauses while 100
        records are pending. The report summarizes its results in one line per step. Repeat the
        step to change the rate.

        to: the partition; optional if the scenario has only one
        topic: send to each partition of this topic in turn, instead of `to`
        every: the interval between records, at least 1ms (default: 100ms)
        during: the duration of the load (default: until `end-load` or the end of the
            scenario)
        prefix: the prefix of the record values, which are numbered (default: load)
        first: the number of the first record, unless the producer's earlier loads have
            passed it (default: 0)
        size: pad each record with a header, so that its value and the padding have this many
            bytes
        """
        return self._line(
            "load",
            [producer],
            {
                "to": to,
                "topic": topic,
                "every": as_time(every),
                "during": as_time(during),
                "prefix": prefix,
                "first": first,
                "size": size,
            },
        )

    def end_load(
        self,
        producer: str,
        *,
        within: Time | None = None,
        wait: bool | None = None,
    ) -> T:
        """Stops a producer's background load, and waits until each of its records has succeeded
        or failed.

        within: the maximum time to wait for the results (default: the producer's delivery
            timeout)
        wait: wait for the results before the next step (default: True)
        """
        return self._line(
            "end-load",
            [producer],
            {
                "within": as_time(within),
                "wait": wait,
            },
        )

    def subscribe(
        self,
        consumer: str,
        *topic: str,
    ) -> T:
        """Subscribes a consumer to topics. The consumer must have a group, which it joins during
        `poll`.
        """
        return self._line(
            "subscribe",
            [consumer, *topic],
            {},
        )

    def unsubscribe(
        self,
        consumer: str,
    ) -> T:
        """Unsubscribes a consumer, which leaves its group gracefully."""
        return self._line(
            "unsubscribe",
            [consumer],
            {},
        )

    def assign(
        self,
        consumer: str,
        *partition: str,
    ) -> T:
        """Assigns partitions to a consumer manually, without group management.

        partition: a partition, such as t-0
        """
        return self._line(
            "assign",
            [consumer, *partition],
            {},
        )

    def poll(
        self,
        consumer: str,
        *,
        at_least: int | None = None,
        stop_after: int | None = None,
        within: Time | None = None,
        error: str | None = None,
        wait: bool | None = None,
    ) -> T:
        """Polls a consumer that has a subscription or an assignment. Like Kafka's consumer, it
        joins its group, sends heartbeats, looks up its positions, validates them after a leader
        change and resets them if necessary.

        at_least: the minimum number of records; the poll returns as soon as it has read
            them, and fails if it ends with fewer and without an error
        stop_after: return as soon as this many records are read, and accept fewer (default:
            `at-least`; without either, poll for the whole duration)
        within: the maximum time to poll (default: 5s)
        error: the expected error: a Kafka error name, LOG_TRUNCATION or
            NO_OFFSET_FOR_PARTITION (default: NONE)
        wait: wait for the poll to finish before the next step (default: True)
        """
        return self._line(
            "poll",
            [consumer],
            {
                "at-least": at_least,
                "stop-after": stop_after,
                "within": as_time(within),
                "error": error,
                "wait": wait,
            },
        )

    def seek(
        self,
        consumer: str,
        partition: str | None = None,
        *,
        to: str | None = None,
        offset: int | None = None,
        epoch: int | None = None,
    ) -> T:
        """Sets a consumer's position in a partition.

        partition: a partition, such as t-0
        to: seek to the beginning or the end
        offset: seek to this offset
        epoch: with `offset`: the leader epoch of the previous record, used to validate the
            position
        """
        return self._line(
            "seek",
            [consumer, partition],
            {
                "to": to,
                "offset": offset,
                "epoch": epoch,
            },
        )

    def commit(
        self,
        consumer: str,
        partition: str | None = None,
        *,
        offset: int | None = None,
        generation: int | None = None,
        error: str | None = None,
        wait: bool | None = None,
    ) -> T:
        """Commits offsets for a consumer's group.

        partition: a partition, such as t-0
        offset: the offset to commit for the partition (default: the consumer's current
            positions)
        generation: send this generation or member epoch instead of the consumer's own
        error: the expected error: a Kafka error name or COMMIT_FAILED (default: NONE)
        wait: wait for the commit to finish before the next step (default: True)
        """
        return self._line(
            "commit",
            [consumer, partition],
            {
                "offset": offset,
                "generation": generation,
                "error": error,
                "wait": wait,
            },
        )

    def heartbeat(
        self,
        consumer: str,
        *,
        generation: int | None = None,
        error: str | None = None,
    ) -> T:
        """Sends an extra classic-protocol heartbeat on behalf of a member, and checks the
        coordinator's response.

        generation: the generation to send (default: the member's current generation)
        error: the expected error (default: NONE)
        """
        return self._line(
            "heartbeat",
            [consumer],
            {
                "generation": generation,
                "error": error,
            },
        )

    def fetch_from(
        self,
        consumer: str,
        broker: int | None = None,
    ) -> T:
        """Makes a consumer fetch from the given broker, even if it is not the leader. Omit the
        broker to fetch from the leader again.

        broker: a node id
        """
        return self._line(
            "fetch-from",
            [consumer, broker],
            {},
        )

    def kill_consumer(
        self,
        consumer: str,
    ) -> T:
        """Kills a consumer's process, so that it does not leave its group gracefully."""
        return self._line(
            "kill-consumer",
            [consumer],
            {},
        )

    def share_consumer(
        self,
        name: str,
        *,
        group: str | None = None,
        user: str | None = None,
        password: str | None = None,
        mechanism: str | None = None,
        renews: bool | None = None,
    ) -> T:
        """Declares a share consumer (KIP-932), which acts only when a step requests it. Its name
        is its member id. It sends a heartbeat with each of its steps, and none in between.

        group: `group.id` (required)
        user: authenticate as this user with SASL (default: connect without authentication)
        password: the password (default: the user's password at this point of the scenario)
        mechanism: `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default:
            SCRAM-SHA-256)
        renews: re-authenticate before the session expires, as clients do since Kafka 2.2
            (default: True)
        """
        return self._line(
            "share-consumer",
            [name],
            {
                "group": group,
                "user": user,
                "password": password,
                "mechanism": mechanism,
                "renews": renews,
            },
        )

    def share_join(
        self,
        share_consumer: str,
        *topic: str,
        error: str | None = None,
        within: Time | None = None,
    ) -> T:
        """Joins the share group with a subscription to these topics, and waits until a partition
        is assigned. A new group starts at the end of the log as of its first fetch.

        error: the expected error (default: NONE)
        within: the maximum time to wait (default: 60s)
        """
        return self._line(
            "share-join",
            [share_consumer, *topic],
            {
                "error": error,
                "within": as_time(within),
            },
        )

    def share_poll(
        self,
        share_consumer: str,
        partition: str | None = None,
        *,
        error: str | None = None,
    ) -> T:
        """Acquires records from a partition's leader. They stay locked for this consumer until
        it acknowledges them or the lock expires (`group.share.record.lock.duration.ms`). If the
        share session is lost, as after a restart, the consumer opens a new one.

        partition: a partition, such as t-0
        error: the expected error (default: NONE)
        """
        return self._line(
            "share-poll",
            [share_consumer, partition],
            {
                "error": error,
            },
        )

    def acknowledge(
        self,
        share_consumer: str,
        how: str,
        *record: str,
        error: str | None = None,
    ) -> T:
        """Acknowledges the given acquired records, or all of them if none are given. The types
        are `accept` (processed), `release` (available for redelivery), `reject` (never
        redelivered) and `renew` (keep the records and extend their locks).

        error: the expected error (default: NONE)
        """
        return self._line(
            "acknowledge",
            [share_consumer, how, *record],
            {
                "error": error,
            },
        )

    def share_leave(
        self,
        share_consumer: str,
        *,
        error: str | None = None,
    ) -> T:
        """Leaves the share group gracefully.

        error: the expected error (default: NONE)
        """
        return self._line(
            "share-leave",
            [share_consumer],
            {
                "error": error,
            },
        )

    def lose_ack(
        self,
        topic: str,
        *,
        client: str | None = None,
        nth: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Handles the next Produce request for a topic, then closes the connection instead of
        responding. The producer retries, which writes a duplicate unless it is idempotent.

        client: count only requests with this client.id
        nth: fire on the nth such request (default: 1)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "lose-ack",
            [topic],
            {
                "client": client,
                "nth": nth,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def reject_produce(
        self,
        topic: str,
        *,
        error: str | None = None,
        client: str | None = None,
        nth: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Responds to the next Produce request for a topic with an error, and writes none of its
        records.

        error: the error (default: INVALID_RECORD, which is not retriable)
        client: count only requests with this client.id
        nth: fire on the nth such request (default: 1)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "reject-produce",
            [topic],
            {
                "error": error,
                "client": client,
                "nth": nth,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def lose_unreplicated_records(
        self,
        partition: str,
        *,
        client: str | None = None,
        nth: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Crashes a partition's leader after it has handled the next Produce request and before
        any follower has the records, and makes the controller fence it immediately. Records that
        were acknowledged with acks=1 are lost. Fails if no running replica can take over.

        partition: a partition, such as t-0
        client: count only requests with this client.id
        nth: fire on the nth such request (default: 1)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "lose-unreplicated-records",
            [partition],
            {
                "client": client,
                "nth": nth,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def rebalance_mid_batch(
        self,
        group: str,
        *,
        client: str | None = None,
        nth: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Evicts the member of a group that next commits a higher offset, just before the
        coordinator handles that commit. The commit is rejected and the group rebalances, so the
        records since the previous commit are delivered again.

        client: count only requests with this client.id
        nth: fire on the nth such request (default: 1)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "rebalance-mid-batch",
            [group],
            {
                "client": client,
                "nth": nth,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def redeliver(
        self,
        group: str,
        *,
        records: int | None = None,
    ) -> T:
        """Evicts the members of a group and rewinds each of its committed offsets, so that it
        receives its last records again. A member notices at its next heartbeat or commit.

        records: the number of records in each partition (default: 1)
        """
        return self._line(
            "redeliver",
            [group],
            {
                "records": records,
            },
        )

    def time_out_transaction(
        self,
        transactional_id: str,
    ) -> T:
        """Aborts a producer's open transaction and bumps its epoch, as its coordinator does
        after transaction.timeout.ms. Fails if the producer has no open transaction.
        """
        return self._line(
            "time-out-transaction",
            [transactional_id],
            {},
        )

    def time_out_next_transaction(
        self,
        transactional_id: str,
        *,
        client: str | None = None,
        nth: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Times out the next transaction that a producer commits, just before the coordinator
        handles the commit.

        client: count only requests with this client.id
        nth: fire on the nth such request (default: 1)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "time-out-next-transaction",
            [transactional_id],
            {
                "client": client,
                "nth": nth,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def move_group_coordinator(
        self,
        group: str,
    ) -> T:
        """Moves a group's coordinator to another broker that has an in-sync replica of its
        state. To choose the broker, use `move-coordinator`.
        """
        return self._line(
            "move-group-coordinator",
            [group],
            {},
        )

    def move_transaction_coordinator(
        self,
        transactional_id: str,
    ) -> T:
        """Moves a transactional id's coordinator to another broker that has an in-sync replica
        of its state.
        """
        return self._line(
            "move-transaction-coordinator",
            [transactional_id],
            {},
        )

    def insert_tombstone(
        self,
        partition: str,
        *,
        key: str | None = None,
    ) -> T:
        """Appends a record with a null value to a partition.

        partition: a partition, such as t-0
        key: the record's key (default: the key of the partition's latest record)
        """
        return self._line(
            "insert-tombstone",
            [partition],
            {
                "key": key,
            },
        )

    def insert_poison_pill(
        self,
        partition: str,
        *,
        key: str | None = None,
    ) -> T:
        """Appends an undecodable record to a partition. Its value is not valid UTF-8, JSON or
        Protobuf, and is not in a schema registry's format.

        partition: a partition, such as t-0
        key: the record's key (default: the key of the partition's latest record)
        """
        return self._line(
            "insert-poison-pill",
            [partition],
            {
                "key": key,
            },
        )

    def restart_at_new_address(
        self,
        broker: int,
    ) -> T:
        """Crashes a broker if it is running, makes the controller fence it immediately, and
        starts it with its first listener on a new port. The old port rejects connections.

        broker: a node id
        """
        return self._line(
            "restart-at-new-address",
            [broker],
            {},
        )

    def add_broker(
        self,
        broker: int,
        *,
        rack: str | None = None,
    ) -> T:
        """Starts a new broker with an empty disk. As in Kafka, no existing partition moves to
        it.

        broker: a node id
        rack: the broker's rack (default: none)
        """
        return self._line(
            "add-broker",
            [broker],
            {
                "rack": rack,
            },
        )

    def replace_disk(
        self,
        broker: int,
    ) -> T:
        """Crashes a broker if it is running, and replaces its disk with an empty one. The broker
        stays down until it is started.

        broker: a node id
        """
        return self._line(
            "replace-disk",
            [broker],
            {},
        )

    def skip_offsets(
        self,
        partition: str,
        offset: int,
    ) -> T:
        """Gives a partition's next record this offset. An empty log starts at the offset, and
        any other log gets a gap, as after compaction.

        partition: a partition, such as t-0
        offset: a non-negative integer
        """
        return self._line(
            "skip-offsets",
            [partition, offset],
            {},
        )

    def brokers_down(
        self,
        *,
        as_: str | None = None,
    ) -> T:
        """Crashes every broker. Healing the fault starts them again.

        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "brokers-down",
            [],
            {
                "as": as_,
            },
        )

    def brokers_unresponsive(
        self,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Holds every request of a client until the fault is healed. The brokers still accept
        connections, and keep replicating.

        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "brokers-unresponsive",
            [],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def not_enough_replicas(
        self,
        topic: str,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Rejects the Produce requests with acks=all for a topic with NOT_ENOUGH_REPLICAS until
        the fault is healed, as a leader does whose ISR is smaller than min.insync.replicas.

        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "not-enough-replicas",
            [topic],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def expire_credentials(
        self,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Closes the clients' connections, and rejects their SASL authentication with
        SASL_AUTHENTICATION_FAILED until the fault is healed. It fires at each authentication.

        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "expire-credentials",
            [],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def remove_leader(
        self,
        partition: str,
        *,
        as_: str | None = None,
    ) -> T:
        """Leaves a partition without a leader until the fault is healed, although its brokers
        keep running. The controller then elects one from the ISR.

        partition: a partition, such as t-0
        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "remove-leader",
            [partition],
            {
                "as": as_,
            },
        )

    def stale_metadata(
        self,
        broker: int,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Withholds all metadata changes from a broker until the fault is healed. The broker
        stays unfenced, and serves and acts on the metadata that it has. The fault fires at the
        next change.

        broker: a node id
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "stale-metadata",
            [broker],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def limit_api_version(
        self,
        broker: int,
        api: str,
        version: int,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Makes a broker support an API only up to a version, until the fault is healed. It
        closes its clients' connections, advertises the limit, and disconnects a client that
        exceeds it. The clients of a scenario use fixed versions.

        broker: a node id
        version: a non-negative integer
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "limit-api-version",
            [broker, api, version],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def rolling_restart(self) -> T:
        """Restarts each broker gracefully, and waits until all replicas are in sync before the
        next.
        """
        return self._line(
            "rolling-restart",
            [],
            {},
        )

    def recreate_topic(
        self,
        topic: str,
    ) -> T:
        """Deletes a topic, and creates it again with the same replicas and configuration. It has
        a new topic id, no records and no committed offsets.
        """
        return self._line(
            "recreate-topic",
            [topic],
            {},
        )

    def start(
        self,
        *node: int,
    ) -> T:
        """Starts nodes that are down, with the data left on their disks.

        node: a node id
        """
        return self._line(
            "start",
            [*node],
            {},
        )

    def stop(
        self,
        *node: int,
    ) -> T:
        """Shuts nodes down gracefully and waits until they have stopped. A broker first hands
        over its leaderships (controlled shutdown).

        node: a node id
        """
        return self._line(
            "stop",
            [*node],
            {},
        )

    def begin_stop(
        self,
        *node: int,
    ) -> T:
        """Starts a graceful shutdown like `stop`, but does not wait for it to finish.

        node: a node id
        """
        return self._line(
            "begin-stop",
            [*node],
            {},
        )

    def restart(
        self,
        *node: int,
    ) -> T:
        """Shuts nodes down gracefully and starts them again.

        node: a node id
        """
        return self._line(
            "restart",
            [*node],
            {},
        )

    def crash(
        self,
        *node: int,
    ) -> T:
        """Kills the processes of nodes. Data that they have written survives.

        node: a node id
        """
        return self._line(
            "crash",
            [*node],
            {},
        )

    def power_loss(
        self,
        *node: int,
        block: Sequence[Line] = (),
        survives: str | None = None,
        silent: bool | None = None,
    ) -> T:
        """Simulates a power failure on nodes. Flushed data survives. Use `survives` to choose
        which unflushed data survives; by default it is a random part, determined by the seed.

        node: a node id
        survives: the unflushed data that survives in partitions not listed in the block:
            nothing or everything
        silent: leave connections open and unresponsive until the node starts, so that
            clients and other nodes time out (default: False)
        """
        return self._line(
            "power-loss",
            [*node],
            {
                "survives": survives,
                "silent": silent,
            },
            block,
        )

    def pause(
        self,
        *node: int,
    ) -> T:
        """Suspends the processes of nodes, like SIGSTOP. Their connections stay open, but they
        do nothing until `resume`. Use it to create zombies.

        node: a node id
        """
        return self._line(
            "pause",
            [*node],
            {},
        )

    def resume(
        self,
        *node: int,
    ) -> T:
        """Resumes paused nodes. They then receive everything that was queued for them.

        node: a node id
        """
        return self._line(
            "resume",
            [*node],
            {},
        )

    def fence(
        self,
        broker: int,
        *,
        as_: str | None = None,
    ) -> T:
        """Makes the controller fence a broker and ignore its heartbeats until the fault is
        healed.

        broker: a node id
        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "fence",
            [broker],
            {
                "as": as_,
            },
        )

    def expire_session(
        self,
        broker: int,
    ) -> T:
        """Expires a broker's session once. The controller fences the broker, and its next
        heartbeat can unfence it.

        broker: a node id
        """
        return self._line(
            "expire-session",
            [broker],
            {},
        )

    def wrong_certificate(
        self,
        broker: int,
        what: str,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Makes a broker present an invalid TLS certificate to new client connections until the
        fault is healed: `unknown-authority` (an untrusted CA) or `other-host` (a hostname
        mismatch). Requires a running cluster with certificates generated by klamm (`klamm serve
        --secure ssl`), because the clients in a scenario file do not use TLS.

        broker: a node id
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "wrong-certificate",
            [broker, what],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def slow(
        self,
        node: int,
        *,
        by: Time | None = None,
        as_: str | None = None,
    ) -> T:
        """Slows a node down until the fault is healed.

        node: a node id
        by: the delay added to each processing step of the node
        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "slow",
            [node],
            {
                "by": as_time(by),
                "as": as_,
            },
        )

    def skew(
        self,
        node: int,
        *,
        ahead: Time | None = None,
        behind: Time | None = None,
        as_: str | None = None,
    ) -> T:
        """Skews a node's wall clock until the fault is healed.

        node: a node id
        ahead: set the wall clock ahead by this duration
        behind: set the wall clock back by this duration
        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "skew",
            [node],
            {
                "ahead": as_time(ahead),
                "behind": as_time(behind),
                "as": as_,
            },
        )

    def clock_jump(
        self,
        node: int,
        *,
        by: Time | None = None,
    ) -> T:
        """Moves a node's monotonic clock forward, as if its machine had been suspended.

        node: a node id
        by: the size of the jump
        """
        return self._line(
            "clock-jump",
            [node],
            {
                "by": as_time(by),
            },
        )

    def drift(
        self,
        node: int,
        *,
        ppm: int | None = None,
        as_: str | None = None,
    ) -> T:
        """Makes a node's clocks run fast or slow until the fault is healed.

        node: a node id
        ppm: the drift in parts per million; positive is fast, negative is slow
        as_: a name for the fault, for use with `heal` and `fired`
        """
        return self._line(
            "drift",
            [node],
            {
                "ppm": ppm,
                "as": as_,
            },
        )

    def link(
        self,
        from_: int,
        to: int,
        *,
        latency: Time | None = None,
        jitter: Time | None = None,
        one_way: bool | None = None,
    ) -> T:
        """Permanently sets the latency of the link between two nodes.

        from_: a node id
        to: a node id
        latency: the latency of each message (default: 0s)
        jitter: the maximum extra latency, uniformly distributed (default: 0s)
        one_way: apply only from the first node to the second (default: False)
        """
        return self._line(
            "link",
            [from_, to],
            {
                "latency": as_time(latency),
                "jitter": as_time(jitter),
                "one-way": one_way,
            },
        )

    def cut(
        self,
        from_: Peer,
        *to: Peer,
        one_way: bool | None = None,
        messages: str | None = None,
        lost: bool | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Blocks messages between the first peer and each of the others, without closing their
        connections or notifying either side. A peer is a node id, `clients` or `anyone`.

        from_: a node id, clients or anyone
        to: a node id, clients or anyone
        one_way: block only messages from the first peer to the others (default: False)
        messages: block only one kind of message: `requests` or `responses` (default: all)
        lost: drop the messages instead of holding them until the fault is healed (default:
            False)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "cut",
            [from_, *to],
            {
                "one-way": one_way,
                "messages": messages,
                "lost": lost,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def partition_network(
        self,
        *group: Nodes,
        lost: bool | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Creates a network partition that blocks all messages between the given groups of
        nodes.

        group: node ids, such as "1,2,3", or none
        lost: drop the messages instead of holding them until the fault is healed (default:
            False)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "partition-network",
            [*map(as_nodes, group)],
            {
                "lost": lost,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def delay_link(
        self,
        from_: Peer,
        to: Peer,
        *,
        latency: Time | None = None,
        jitter: Time | None = None,
        bytes_per_second: int | None = None,
        one_way: bool | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Slows a link down until the fault is healed. Specify exactly one of `latency`,
        `jitter` and `bytes-per-second`.

        from_: a node id, clients or anyone
        to: a node id, clients or anyone
        latency: the latency added to each message
        jitter: the maximum random latency added to each message, uniformly distributed
        bytes_per_second: the bandwidth limit
        one_way: apply only from the first peer to the second (default: False)
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "delay-link",
            [from_, to],
            {
                "latency": as_time(latency),
                "jitter": as_time(jitter),
                "bytes-per-second": bytes_per_second,
                "one-way": one_way,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def reset_connections(
        self,
        from_: Peer,
        to: Peer,
        *,
        may_not_fire: bool | None = None,
    ) -> T:
        """Resets all connections between two peers once. Both sides see the disconnect.

        from_: a node id, clients or anyone
        to: a node id, clients or anyone
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "reset-connections",
            [from_, to],
            {
                "may-not-fire": may_not_fire,
            },
        )

    def hold_fetches(
        self,
        *follower: int,
        may_not_fire: bool | None = None,
    ) -> T:
        """Holds the replica fetches that these brokers send to leaders until `release-fetches`.
        A fetch that has already reached the leader still gets its response, so advance one
        second first. Heartbeats and metadata fetches are not affected.

        follower: a node id
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "hold-fetches",
            [*follower],
            {
                "may-not-fire": may_not_fire,
            },
        )

    def release_fetches(
        self,
        *follower: int,
    ) -> T:
        """Releases the held fetches of these brokers, or of all brokers if none are given.

        follower: a node id
        """
        return self._line(
            "release-fetches",
            [*follower],
            {},
        )

    def fault(
        self,
        api: str | None = None,
        *,
        from_: str | None = None,
        to: int | None = None,
        client: str | None = None,
        group: str | None = None,
        topic: str | None = None,
        of: str | None = None,
        nth: int | None = None,
        skip: int | None = None,
        first: int | None = None,
        chance: float | None = None,
        do: str | None = None,
        error: str | None = None,
        delay: Time | None = None,
        delay_response: Time | None = None,
        truncate_response: int | None = None,
        corrupt_response: int | None = None,
        throttle: Time | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
        error_after: str | None = None,
        transactional_id: str | None = None,
    ) -> T:
        """Injects a fault into the requests that match every given filter. Specify exactly one
        action: `do`, `error`, `error-after`, `delay`, `delay-response`, `truncate-response`,
        `corrupt-response` or `throttle`. Name the API as Kafka does, such as Produce, Fetch or
        AlterPartition, or omit it to match all APIs.

        from_: match requests from `clients`, `nodes`, `any` or one node id (default:
            `clients` for Fetch, otherwise `any`)
        to: match requests sent to this node
        client: match requests with this client.id
        group: match requests that name this group, such as JoinGroup and OffsetCommit
        topic: match requests for this topic
        of: match requests for this partition
        nth: affect only the nth matching request, counting from 1
        skip: skip this many matching requests first
        first: affect only this many matching requests (default: all)
        chance: affect each matching request with this probability
        do: drop, drop-response, hold, hold-response, close-before or close-after
        error: return this error for the selected resources, without handling them
        delay: delay the request by this duration
        delay_response: delay the response by this duration
        truncate_response: deliver only this many bytes of the response, then close the
            connection
        corrupt_response: flip the byte at this position in the response
        throttle: throttle the client for this duration, and report that in the response
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        error_after: handle the request, then return this error, as after a timeout
        transactional_id: match requests that name this transactional id
        """
        return self._line(
            "fault",
            [api],
            {
                "from": from_,
                "to": to,
                "client": client,
                "group": group,
                "topic": topic,
                "of": of,
                "nth": nth,
                "skip": skip,
                "first": first,
                "chance": chance,
                "do": do,
                "error": error,
                "delay": as_time(delay),
                "delay-response": as_time(delay_response),
                "truncate-response": truncate_response,
                "corrupt-response": corrupt_response,
                "throttle": as_time(throttle),
                "as": as_,
                "may-not-fire": may_not_fire,
                "error-after": error_after,
                "transactional-id": transactional_id,
            },
        )

    def disk(
        self,
        node: int,
        *,
        full: bool | None = None,
        after_bytes: int | None = None,
        error: str | None = None,
        times: int | None = None,
        slow: Time | None = None,
        on: str | None = None,
        lost: bool | None = None,
        rot: int | None = None,
        byte: int | None = None,
        mask: int | None = None,
        of: str | None = None,
        path: str | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
        capacity: int | None = None,
    ) -> T:
        """Injects a disk fault on a node until it is healed. Specify exactly one of `full`,
        `error`, `slow`, `lost`, `rot` and `capacity`.

        node: a node id
        full: fail writes because the disk is full
        after_bytes: with `full`: accept this many more bytes first
        error: fail this operation with an I/O error: read, write or flush
        times: with `error`: the number of operations to fail
        slow: delay an operation by this duration
        on: with `slow`: the operation to delay: read, write or flush (default: write)
        lost: make the directory inaccessible
        rot: flip bits in the batch that contains this offset of the partition (bit rot)
        byte: with `rot`: the position of the byte in the batch (default: 61, the first byte
            after the header)
        mask: with `rot`: the mask of the bits to flip (default: 255)
        of: affect only the files of this partition
        path: affect only this file, or the files under this directory
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        capacity: limit the bytes that a broker stores, or with `path` one of its log
            directories; deleting a segment frees space
        """
        return self._line(
            "disk",
            [node],
            {
                "full": full,
                "after-bytes": after_bytes,
                "error": error,
                "times": times,
                "slow": as_time(slow),
                "on": on,
                "lost": lost,
                "rot": rot,
                "byte": byte,
                "mask": mask,
                "of": of,
                "path": path,
                "as": as_,
                "may-not-fire": may_not_fire,
                "capacity": capacity,
            },
        )

    def fail_over(
        self,
        partition: str,
    ) -> T:
        """Crashes a partition's leader, makes the controller fence it immediately, and waits
        until another replica has taken over. Fails without a crash if the partition has no
        leader or no running replica can take over.

        partition: a partition, such as t-0
        """
        return self._line(
            "fail-over",
            [partition],
            {},
        )

    def move_leader(
        self,
        partition: str,
        to: int,
    ) -> T:
        """Makes the controller immediately move a partition's leadership to another in-sync
        replica.

        partition: a partition, such as t-0
        to: a node id
        """
        return self._line(
            "move-leader",
            [partition, to],
            {},
        )

    def hold_isr(
        self,
        partition: str,
        *,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Freezes a partition's ISR until the fault is healed. The leader's ISR change requests
        do not reach the controller.

        partition: a partition, such as t-0
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "hold-isr",
            [partition],
            {
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )

    def set_isr(
        self,
        partition: str,
        isr: Nodes,
    ) -> T:
        """Makes the controller set a partition's ISR, regardless of which records the replicas
        have.

        partition: a partition, such as t-0
        isr: node ids, such as "1,2,3", or none
        """
        return self._line(
            "set-isr",
            [partition, as_nodes(isr)],
            {},
        )

    def roll(
        self,
        partition: str,
    ) -> T:
        """Rolls a new log segment on every replica of a partition, unless the active segment is
        empty.

        partition: a partition, such as t-0
        """
        return self._line(
            "roll",
            [partition],
            {},
        )

    def apply_retention(
        self,
        partition: str,
    ) -> T:
        """Immediately deletes the data that is eligible under the retention settings, on every
        replica of a partition.

        partition: a partition, such as t-0
        """
        return self._line(
            "apply-retention",
            [partition],
            {},
        )

    def compact(
        self,
        partition: str,
        *,
        may_not_fire: bool | None = None,
    ) -> T:
        """Compacts every replica of a partition, except for the active segment, regardless of
        the dirty ratio. The topic must be compacted.

        partition: a partition, such as t-0
        may_not_fire: do not fail if there is nothing to compact (default: False in a test,
            True in a scenario file)
        """
        return self._line(
            "compact",
            [partition],
            {
                "may-not-fire": may_not_fire,
            },
        )

    def move_coordinator(
        self,
        group: str,
        to: int,
    ) -> T:
        """Makes the controller immediately move a group's coordinator to another broker.

        to: a node id
        """
        return self._line(
            "move-coordinator",
            [group, to],
            {},
        )

    def add_controller(
        self,
        controller: int,
    ) -> T:
        """Starts a new controller. It follows the metadata log until a client adds it as a
        voter.

        controller: a node id
        """
        return self._line(
            "add-controller",
            [controller],
            {},
        )

    def force_rebalance(
        self,
        group: str,
    ) -> T:
        """Makes a group's coordinator start a rebalance."""
        return self._line(
            "force-rebalance",
            [group],
            {},
        )

    def expire_member(
        self,
        group: str,
        member: str,
    ) -> T:
        """Makes a group's coordinator expire a member's session. Identify the member by its
        member id or its client.id.
        """
        return self._line(
            "expire-member",
            [group, member],
            {},
        )

    def breakpoint(
        self,
        name: str,
        point: str,
        *,
        node: int | None = None,
        of: str | None = None,
        nth: int | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Suspends a node at a named point in its processing until `heal`. The points are:
        after_append_before_ack, after_hw_advance_before_purgatory, alterpartition_inflight,
        alterpartition_response_inflight, between_truncate_and_fetch,
        follower_fetch_response_inflight, coordinator_loading,
        after_metadata_append_before_replication.

        node: trigger only on this node
        of: trigger only for this partition
        nth: trigger on the nth hit (default: 1)
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "breakpoint",
            [name, point],
            {
                "node": node,
                "of": of,
                "nth": nth,
                "may-not-fire": may_not_fire,
            },
        )

    def await_fired(
        self,
        fault: str,
        *,
        times: int | None = None,
        within: Time | None = None,
    ) -> T:
        """Waits until a named fault or breakpoint has fired.

        times: the total number of times that it must have fired (default: 1)
        within: the maximum time to wait (default: 60s)
        """
        return self._line(
            "await-fired",
            [fault],
            {
                "times": times,
                "within": as_time(within),
            },
        )

    def heal(
        self,
        *fault: str,
    ) -> T:
        """Heals the named faults, or all faults if none are given, and releases anything that
        they hold.
        """
        return self._line(
            "heal",
            [*fault],
            {},
        )

    def schema_registry_fault(
        self,
        *,
        method: str | None = None,
        path: str | None = None,
        user: str | None = None,
        nth: int | None = None,
        skip: int | None = None,
        first: int | None = None,
        down: bool | None = None,
        delay: Time | None = None,
        status: int | None = None,
        as_: str | None = None,
        may_not_fire: bool | None = None,
    ) -> T:
        """Applies one action (`down`, `delay` or `status`) to matching requests to the Schema
        Registry, until the fault is healed or has reached its count. Requires a running cluster
        with a registry (`klamm serve --schema-registry 0`), because the clients in a scenario
        file do not use one.

        method: match requests with this HTTP method, such as POST
        path: match requests whose path starts with this prefix, such as /schemas/ids/
        user: match requests with this user name in their Basic credentials
        nth: affect only the nth matching request, counting from 1
        skip: skip this many matching requests first
        first: affect only this many matching requests (default: all)
        down: close the connection without handling the request
        delay: delay the request by this duration
        status: respond with this HTTP status, such as 429 or 503
        as_: a name for the fault, for use with `heal` and `fired`
        may_not_fire: do not fail the scenario if the fault never fires (default: False)
        """
        return self._line(
            "schema-registry-fault",
            [],
            {
                "method": method,
                "path": path,
                "user": user,
                "nth": nth,
                "skip": skip,
                "first": first,
                "down": down,
                "delay": as_time(delay),
                "status": status,
                "as": as_,
                "may-not-fire": may_not_fire,
            },
        )


class Expected:
    """The expectations to pass to `expect`."""

    @staticmethod
    def load(
        producer: str,
        *,
        at_least: int | None = None,
        failed: int | None = None,
        lost: int | None = None,
    ) -> Line:
        """Checks the combined results of all background loads of a producer.

        at_least: the minimum number of acknowledged records
        failed: the number of failed records
        lost: the number of acknowledged records that are missing from the leader's log
        """
        return Line.of(
            "load",
            [producer],
            {
                "at-least": at_least,
                "failed": failed,
                "lost": lost,
            },
        )

    @staticmethod
    def position(
        consumer: str,
        partition: str,
        offset: int,
    ) -> Line:
        """Checks a consumer's position, which is the next offset that it reads.

        partition: a partition, such as t-0
        offset: a non-negative integer
        """
        return Line.of(
            "position",
            [consumer, partition, offset],
            {},
        )

    @staticmethod
    def member(
        consumer: str,
        *,
        generation: int | None = None,
        leads: bool | None = None,
        coordinator: NodeOrNone | None = None,
        assigned: str | None = None,
    ) -> Line:
        """Checks a consumer's own view of its group membership.

        generation: the member's generation or member epoch; -1 if it has none
        leads: whether the member is the group leader
        coordinator: the coordinator known to the member
        assigned: the assigned partitions, such as "t-0 t-1", or none
        """
        return Line.of(
            "member",
            [consumer],
            {
                "generation": generation,
                "leads": leads,
                "coordinator": coordinator,
                "assigned": assigned,
            },
        )

    @staticmethod
    def acquired(
        share_consumer: str,
        *record: str,
        of: str | None = None,
        deliveries: int | None = None,
    ) -> Line:
        """Checks the records that a share consumer has acquired and not yet acknowledged, in
        offset order.

        of: the partition; optional if the scenario has only one
        deliveries: the delivery count of each record, across all consumers
        """
        return Line.of(
            "acquired",
            [share_consumer, *record],
            {
                "of": of,
                "deliveries": deliveries,
            },
        )

    @staticmethod
    def partition(
        partition: str | None = None,
        *,
        leader: NodeOrNone | None = None,
        leader_epoch: int | None = None,
        partition_epoch: int | None = None,
        isr: Nodes | None = None,
        elr: Nodes | None = None,
        last_known_leader: NodeOrNone | None = None,
        replicas: Nodes | None = None,
        adding: Nodes | None = None,
        removing: Nodes | None = None,
        recovering: bool | None = None,
        log_end: int | None = None,
        high_watermark: int | None = None,
        last_stable_offset: int | None = None,
    ) -> Line:
        """Checks a partition's state according to the controller. Offsets are read from the
        leader.

        partition: a partition, such as t-0
        leader: the leader's node id
        leader_epoch: the leader epoch
        partition_epoch: the partition epoch
        isr: the in-sync replicas, in any order
        elr: the eligible leader replicas, in any order
        last_known_leader: the last known leader, which is kept while the ISR and ELR are
            empty
        replicas: the replicas in assignment order, starting with the preferred leader
        adding: the replicas that a reassignment is adding
        removing: the replicas that a reassignment is removing
        recovering: whether the leader is recovering from an unclean election
        log_end: the leader's log end offset
        high_watermark: the leader's high watermark
        last_stable_offset: the leader's last stable offset: the start of the first open
            transaction, or else the high watermark
        """
        return Line.of(
            "partition",
            [partition],
            {
                "leader": leader,
                "leader-epoch": leader_epoch,
                "partition-epoch": partition_epoch,
                "isr": as_nodes(isr),
                "elr": as_nodes(elr),
                "last-known-leader": last_known_leader,
                "replicas": as_nodes(replicas),
                "adding": as_nodes(adding),
                "removing": as_nodes(removing),
                "recovering": recovering,
                "log-end": log_end,
                "high-watermark": high_watermark,
                "last-stable-offset": last_stable_offset,
            },
        )

    @staticmethod
    def replica(
        *broker: int,
        of: str | None = None,
        log_start: int | None = None,
        log_end: int | None = None,
        high_watermark: int | None = None,
        last_stable_offset: int | None = None,
        leader_epoch: int | None = None,
        epochs: str | None = None,
        hosted: bool | None = None,
    ) -> Line:
        """Checks a partition's replica on each of the given brokers.

        broker: a node id
        of: the partition; optional if the scenario has only one
        log_start: the log start offset
        log_end: the log end offset
        high_watermark: the replica's high watermark
        last_stable_offset: the replica's last stable offset: the start of the first open
            transaction, or else the high watermark
        leader_epoch: the leader epoch known to this broker
        epochs: the leader epoch cache as `epoch@offset` entries, such as "0@0 1@10"
        hosted: whether the broker is running and hosts the replica
        """
        return Line.of(
            "replica",
            [*broker],
            {
                "of": of,
                "log-start": log_start,
                "log-end": log_end,
                "high-watermark": high_watermark,
                "last-stable-offset": last_stable_offset,
                "leader-epoch": leader_epoch,
                "epochs": epochs,
                "hosted": hosted,
            },
        )

    @staticmethod
    def log(
        broker: int | Sequence[int],
        *record: str,
        of: str | None = None,
        from_: int | None = None,
    ) -> Line:
        """Checks the complete log of a replica on each of the given brokers. Write each record
        as its value, optionally followed by `@` and the leader epoch of its batch. `r0..r9@0` is
        a range of ten records, and `(marker)` is a transaction marker. `(commit)` and `(abort)`
        match only a marker of that type. A record without `@` matches any epoch.

        broker: a node id
        of: the partition; optional if the scenario has only one
        from_: compare only the records from this offset on (default: the log start offset)
        """
        return Line.of(
            "log",
            [*many(broker), *record],
            {
                "of": of,
                "from": from_,
            },
        )

    @staticmethod
    def same_logs(
        *broker: int,
        of: str | None = None,
    ) -> Line:
        """Checks that the replicas on these brokers contain the same records with the same
        leader epochs.

        broker: a node id
        of: the partition; optional if the scenario has only one
        """
        return Line.of(
            "same-logs",
            [*broker],
            {
                "of": of,
            },
        )

    @staticmethod
    def result(
        producer: str,
        *record: str,
        error: str | None = None,
        offset: int | None = None,
        throttle: Time | None = None,
    ) -> Line:
        """Checks the results of records that a producer has sent.

        error: the expected error: NONE for success, or PENDING if there is no result yet
        offset: the offset returned for the first record; the other records must follow
            consecutively
        throttle: the throttle time in the response; 0s if the producer was not throttled
        """
        return Line.of(
            "result",
            [producer, *record],
            {
                "error": error,
                "offset": offset,
                "throttle": as_time(throttle),
            },
        )

    @staticmethod
    def disconnected(
        producer: str,
        times: int,
    ) -> Line:
        """Checks how many times a broker closed a producer's connection instead of responding,
        including after requests with acks=0, which have no response.

        times: a non-negative integer
        """
        return Line.of(
            "disconnected",
            [producer, times],
            {},
        )

    @staticmethod
    def consumed(
        consumer: str,
        *record: str,
        of: str | None = None,
        error: str | None = None,
    ) -> Line:
        """Checks all records that a consumer has read from a partition, in order.

        of: the partition; optional if the scenario has only one
        error: the error that the last `consume` ended with
        """
        return Line.of(
            "consumed",
            [consumer, *record],
            {
                "of": of,
                "error": error,
            },
        )

    @staticmethod
    def lost(
        *record: str,
        of: str | None = None,
    ) -> Line:
        """Checks that records whose producer has reported success are missing from the leader's
        log. Without records, it checks that there is at least one.

        of: the partition; optional if the scenario has only one
        """
        return Line.of(
            "lost",
            [*record],
            {
                "of": of,
            },
        )

    @staticmethod
    def duplicated(
        *record: str,
        of: str | None = None,
    ) -> Line:
        """Checks that records are in the leader's log more than once. Without records, it checks
        that there is at least one.

        of: the partition; optional if the scenario has only one
        """
        return Line.of(
            "duplicated",
            [*record],
            {
                "of": of,
            },
        )

    @staticmethod
    def skipped(
        group: str,
        *record: str,
        of: str | None = None,
    ) -> Line:
        """Checks that a group has moved past records that none of its consumers has read with
        `poll`. Without records, it checks that there is at least one.

        of: the partition; optional if the scenario has only one
        """
        return Line.of(
            "skipped",
            [group, *record],
            {
                "of": of,
            },
        )

    @staticmethod
    def redelivered(
        group: str,
        *record: str,
        of: str | None = None,
    ) -> Line:
        """Checks that the consumers of a group have read records more than once with `poll`.
        Without records, it checks that there is at least one.

        of: the partition; optional if the scenario has only one
        """
        return Line.of(
            "redelivered",
            [group, *record],
            {
                "of": of,
            },
        )

    @staticmethod
    def broker(
        *broker: int,
        up: bool | None = None,
        fenced: bool | None = None,
        registered: bool | None = None,
        shutting_down: bool | None = None,
        leads: int | None = None,
    ) -> Line:
        """Checks the state of each of the given brokers.

        broker: a node id
        up: whether the broker's process is running
        fenced: whether the controller has fenced the broker
        registered: whether the broker is registered with the controller
        shutting_down: whether the broker is in controlled shutdown
        leads: the number of partitions that the broker leads, without those of internal
            topics
        """
        return Line.of(
            "broker",
            [*broker],
            {
                "up": up,
                "fenced": fenced,
                "registered": registered,
                "shutting-down": shutting_down,
                "leads": leads,
            },
        )

    @staticmethod
    def controller(
        *controller: int,
        up: bool | None = None,
        active: bool | None = None,
        state: str | None = None,
        epoch: int | None = None,
        leader: NodeOrNone | None = None,
        log_end: int | None = None,
        high_watermark: int | None = None,
    ) -> Line:
        """Checks each given controller's own view of its state and of the metadata quorum.

        controller: a node id
        up: whether the controller's process is running
        active: whether it is the active controller
        state: the Raft state: Unattached, Prospective, Candidate, Leader, Follower or
            Resigned
        epoch: the quorum epoch known to this controller
        leader: the quorum leader known to this controller
        log_end: the end offset of its metadata log
        high_watermark: the high watermark of its metadata log
        """
        return Line.of(
            "controller",
            [*controller],
            {
                "up": up,
                "active": active,
                "state": state,
                "epoch": epoch,
                "leader": leader,
                "log-end": log_end,
                "high-watermark": high_watermark,
            },
        )

    @staticmethod
    def topic(
        name: str,
        *,
        exists: bool | None = None,
        partitions: int | None = None,
        min_records: int | None = None,
    ) -> Line:
        """Checks a topic according to the controller.

        exists: whether the topic exists
        partitions: the number of partitions
        min_records: the minimum number of committed records in all partitions
        """
        return Line.of(
            "topic",
            [name],
            {
                "exists": exists,
                "partitions": partitions,
                "min-records": min_records,
            },
        )

    @staticmethod
    def group(
        group: str,
        *,
        state: str | None = None,
        generation: int | None = None,
        members: int | None = None,
        coordinator: int | None = None,
        caught_up: bool | None = None,
    ) -> Line:
        """Checks a group according to its coordinator.

        state: the group state: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead,
            Assigning, Reconciling or NotReady
        generation: the group's generation
        members: the number of members
        coordinator: the broker that coordinates the group
        caught_up: whether the group has committed every acknowledged record
        """
        return Line.of(
            "group",
            [group],
            {
                "state": state,
                "generation": generation,
                "members": members,
                "coordinator": coordinator,
                "caught-up": caught_up,
            },
        )

    @staticmethod
    def committed(
        group: str,
        partition: str,
        offset: int | None = None,
    ) -> Line:
        """Checks a group's committed offset for a partition. Omit the offset to check that none
        is committed.

        partition: a partition, such as t-0
        offset: a non-negative integer
        """
        return Line.of(
            "committed",
            [group, partition, offset],
            {},
        )

    @staticmethod
    def fired(
        fault: str,
        *,
        times: int | None = None,
    ) -> Line:
        """Checks that a named fault has fired.

        times: the exact number of times (default: at least once)
        """
        return Line.of(
            "fired",
            [fault],
            {
                "times": times,
            },
        )

    @staticmethod
    def happened(
        event: str,
        text: str | None = None,
        *,
        of: str | None = None,
        node: int | None = None,
        times: int | None = None,
    ) -> Line:
        """Checks that a trace event of this kind has occurred since the first step. If a text is
        given, the event's description must contain it. Event kinds include LeaderElected,
        IsrChanged and LogTruncated; `klamm trace --json` shows the kind of each event.

        of: match only events about this partition
        node: match only events on this node
        times: the exact number of matching events (default: at least one)
        """
        return Line.of(
            "happened",
            [event, text],
            {
                "of": of,
                "node": node,
                "times": times,
            },
        )

    @staticmethod
    def happened_before(*event: str) -> Line:
        """Checks the order of two trace events. Give each as a kind, optionally followed by a
        text that its description must contain. The first match of the first event must precede
        the first match of the second.
        """
        return Line.of(
            "happened-before",
            [*event],
            {},
        )

    @staticmethod
    def never(
        event: str,
        text: str | None = None,
        *,
        of: str | None = None,
        node: int | None = None,
    ) -> Line:
        """Checks that no trace event of this kind has occurred since the first step. If a text
        is given, only events whose description contains it count.

        of: match only events about this partition
        node: match only events on this node
        """
        return Line.of(
            "never",
            [event, text],
            {
                "of": of,
                "node": node,
            },
        )


class Kept:
    """The lines to pass to `power_loss`, which specify the data that survives."""

    @staticmethod
    def survives(
        partition: str,
        *,
        below: int | None = None,
        torn_bytes: int | None = None,
    ) -> Line:
        """Specifies the records of a partition that survive the power loss: those below an
        offset.

        partition: a partition, such as t-0
        below: the first offset that is lost
        torn_bytes: also keep this many bytes of the next batch, to simulate a torn write
        """
        return Line.of(
            "survives",
            [partition],
            {
                "below": below,
                "torn-bytes": torn_bytes,
            },
        )


class Placed:
    """The lines to pass to `create_topic`, which specify the replica placement."""

    @staticmethod
    def partition(
        index: int,
        *,
        replicas: Nodes | None = None,
    ) -> Line:
        """Assigns the replicas of one partition.

        index: a non-negative integer
        replicas: the replicas, starting with the preferred leader
        """
        return Line.of(
            "partition",
            [index],
            {
                "replicas": as_nodes(replicas),
            },
        )


class RequestWords[Chain, Handle](ABC):
    """The filters and actions of a request fault."""

    @abstractmethod
    def _filter(self, name: str, value: Scalar | None) -> Chain: ...

    @abstractmethod
    def _inject(self, name: str, value: Scalar | None) -> Handle: ...

    def from_(self, value: Peer) -> Chain:
        """Match requests from `clients`, `nodes`, `any` or one node id (default: `clients` for
        Fetch, otherwise `any`).
        """
        return self._filter("from", value)

    def to(self, value: int) -> Chain:
        """Match requests sent to this node."""
        return self._filter("to", value)

    def client(self, value: str) -> Chain:
        """Match requests with this client.id."""
        return self._filter("client", value)

    def group(self, value: str) -> Chain:
        """Match requests that name this group, such as JoinGroup and OffsetCommit."""
        return self._filter("group", value)

    def topic(self, value: str) -> Chain:
        """Match requests for this topic."""
        return self._filter("topic", value)

    def partition(self, topic: str, partition: int) -> Chain:
        """Match requests for this partition."""
        return self._filter("of", f"{topic}-{partition}")

    def nth(self, value: int) -> Chain:
        """Affect only the nth matching request, counting from 1."""
        return self._filter("nth", value)

    def skip(self, value: int) -> Chain:
        """Skip this many matching requests first."""
        return self._filter("skip", value)

    def first(self, value: int) -> Chain:
        """Affect only this many matching requests (default: all)."""
        return self._filter("first", value)

    def chance(self, value: float) -> Chain:
        """Affect each matching request with this probability."""
        return self._filter("chance", value)

    def drop(self) -> Handle:
        """Drop the request without processing it; the connection goes silent."""
        return self._inject("do", "drop")

    def drop_response(self) -> Handle:
        """Process the request but drop the response, like a lost acknowledgement."""
        return self._inject("do", "drop-response")

    def hold(self) -> Handle:
        """Hold the request until the fault is healed."""
        return self._inject("do", "hold")

    def hold_response(self) -> Handle:
        """Process the request but hold the response until the fault is healed."""
        return self._inject("do", "hold-response")

    def close_before(self) -> Handle:
        """Close the connection without processing the request."""
        return self._inject("do", "close-before")

    def close_after(self) -> Handle:
        """Process the request, then close the connection instead of responding."""
        return self._inject("do", "close-after")

    def error(self, value: str) -> Handle:
        """Return this error for the selected resources, without handling them."""
        return self._inject("error", value)

    def delay(self, value: Time) -> Handle:
        """Delay the request by this duration."""
        return self._inject("delay", as_time(value))

    def delay_response(self, value: Time) -> Handle:
        """Delay the response by this duration."""
        return self._inject("delay-response", as_time(value))

    def truncate_response(self, value: int) -> Handle:
        """Deliver only this many bytes of the response, then close the connection."""
        return self._inject("truncate-response", value)

    def corrupt_response(self, value: int) -> Handle:
        """Flip the byte at this position in the response."""
        return self._inject("corrupt-response", value)

    def throttle(self, value: Time) -> Handle:
        """Throttle the client for this duration, and report that in the response."""
        return self._inject("throttle", as_time(value))

    def as_(self, value: str) -> Chain:
        """A name for the fault, for use with `heal` and `fired`."""
        return self._filter("as", value)

    def may_not_fire(self) -> Chain:
        """Allow the fault to never fire without failing the test."""
        return self._filter("may-not-fire", True)

    def error_after(self, value: str) -> Handle:
        """Handle the request, then return this error, as after a timeout."""
        return self._inject("error-after", value)

    def transactional_id(self, value: str) -> Chain:
        """Match requests that name this transactional id."""
        return self._filter("transactional-id", value)
