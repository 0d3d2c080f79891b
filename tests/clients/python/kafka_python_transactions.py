"""Transactional consume-transform-produce (KIP-447) with kafka-python, while brokers crash (see
transactions.py).

kafka-python 3.0.12 has two bugs that would also occur with Apache Kafka, so a worker replaces
its producer whenever a transaction fails or a step times out. First, a request is dropped if the
connection to the coordinator fails (`Sender._maybe_send_pending_request` retries only while no
node is chosen), and the caller waits forever. Second, an abort carries the offsets of a failed
TxnOffsetCommit over to the next transaction, although another member may own those partitions by
then.
"""

import concurrent.futures
import contextlib
import sys
import time

import kafka
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.errors import KafkaError, KafkaTimeoutError, ProducerFencedError, RetriableError
from kafka.structs import OffsetAndMetadata

from common import WAIT_S, check, main, wait_for
from transactions import GROUP, Copier, Helper, Order, copy_exactly_once, within

STEP_S = 8
FAILOVER_CONFIG = {"reconnect_backoff_max_ms": 500, "request_timeout_ms": 5000, "metrics_enabled": False}


def step(body):
    """Runs a call that has no timeout of its own with a timeout."""
    try:
        return within(STEP_S, body)
    except concurrent.futures.TimeoutError:
        raise KafkaTimeoutError("a step of the transaction has no end") from None


def transactional(bootstrap, transactional_id):
    """Returns an initialized transactional producer. A producer whose initialization failed is
    replaced.
    """
    end = time.monotonic() + WAIT_S
    while True:
        producer = KafkaProducer(bootstrap_servers=bootstrap, transactional_id=transactional_id, linger_ms=5, acks="all",
                                 transaction_timeout_ms=30_000, retry_backoff_ms=50, delivery_timeout_ms=20_000,
                                 max_block_ms=STEP_S * 1000, client_id=transactional_id, **FAILOVER_CONFIG)
        try:
            producer.init_transactions()
            return producer
        except KafkaError as error:
            print(f"{transactional_id}: init_transactions: {error!r}", file=sys.stderr)
            discard(producer)
            if time.monotonic() > end:
                raise


def discard(producer):
    # Records that were never sent time out.
    with contextlib.suppress(KafkaTimeoutError):
        producer.close(timeout=0)


class Worker(Copier):
    def __init__(self, number, bootstrap, topic, copy):
        super().__init__(number)
        self.bootstrap, self.topic, self.copy = bootstrap, topic, copy

    def work(self):
        self.consumer = KafkaConsumer(
            bootstrap_servers=self.bootstrap, group_id=GROUP, auto_offset_reset="earliest", client_id=self.name,
            enable_auto_commit=False, heartbeat_interval_ms=300, session_timeout_ms=10_000, max_poll_records=100,
            isolation_level="read_committed", fetch_max_wait_ms=100, **FAILOVER_CONFIG)
        self.consumer.subscribe([self.topic])
        # A leader that gets its topic's metadata late must rejoin, which 3.0.12 may lose (see
        # kafka_python.py).
        wait_for("the topic", lambda: self.consumer.partitions_for_topic(self.topic))
        producer = transactional(self.bootstrap, self.name)
        while not self.leaving.is_set():
            # Long enough for a rebalance, because one that `poll` abandons may be lost.
            batch = self.consumer.poll(timeout_ms=2000)
            if not batch:
                continue
            try:
                committed = self.copy_batch(producer, batch)
            except KafkaError as error:
                self.log_error(f"{error!r}")
                self.aborted += 1
                self.replaced += 1
                discard(producer)
                producer = transactional(self.bootstrap, self.name)
                committed = False
            if not committed:
                self.rewind()
        producer.close(timeout=30)
        self.consumer.close()

    def copy_batch(self, producer, batch):
        """Returns whether the batch was committed."""
        deliberate = self.deliberate()
        producer.begin_transaction()
        futures = [producer.send(self.copy, value=message.value, partition=tp.partition)
                   for tp, messages in batch.items() for message in messages]
        for future in futures:
            future.get(STEP_S)
        if deliberate != "before":
            offsets = {tp: OffsetAndMetadata(messages[-1].offset + 1, "", -1) for tp, messages in batch.items()}
            group = self.consumer.group_metadata()
            step(lambda: producer.send_offsets_to_transaction(offsets, group))
        if deliberate:
            step(producer.abort_transaction)
            return False
        step(producer.commit_transaction)
        return True

    def rewind(self):
        """Seeks back to the committed offsets, so that uncommitted records are read again."""
        for tp in self.consumer.assignment():
            offset = self.committed(tp)
            if offset is None:
                self.consumer.seek_to_beginning(tp)
            else:
                self.consumer.seek(tp, offset)

    def committed(self, tp):
        end = time.monotonic() + WAIT_S
        while True:
            try:
                return self.consumer.committed(tp, timeout_ms=30_000)
            except RetriableError:
                if time.monotonic() > end:
                    raise


class Reader(Helper):
    def __init__(self, bootstrap, copy, order):
        super().__init__("reader")
        self.bootstrap, self.copy, self.order = bootstrap, copy, order

    def work(self):
        consumer = KafkaConsumer(bootstrap_servers=self.bootstrap, isolation_level="read_committed", enable_auto_commit=False,
                                 auto_offset_reset="earliest", fetch_max_wait_ms=100, client_id=self.name, **FAILOVER_CONFIG)
        consumer.assign([TopicPartition(self.copy, p) for p in range(self.order.partitions)])
        while not self.leaving.is_set():
            for tp, messages in consumer.poll(timeout_ms=100).items():
                for message in messages:
                    self.order.accept(tp.partition, message.value, message.offset)


def zombie(bootstrap, copy):
    """Checks that a producer is fenced by another with the same transactional ID."""
    old = transactional(bootstrap, "zombie")
    old.begin_transaction()
    old.send(copy, value=b"-1", partition=0).get(30)
    new = transactional(bootstrap, "zombie")
    try:
        old.commit_transaction()
    except ProducerFencedError:
        pass
    else:
        check(False, "the zombie's transaction was committed")
    new.begin_transaction()
    new.commit_transaction()
    new.close(timeout=30)
    discard(old)


def program(bootstrap, _unique):
    topic = sys.argv[2]
    copy = f"{topic}-copy"
    feeder = KafkaProducer(bootstrap_servers=bootstrap, acks="all", enable_idempotence=True, linger_ms=5, retry_backoff_ms=50,
                           delivery_timeout_ms=90_000, max_block_ms=60_000, **FAILOVER_CONFIG)
    partitions = len(feeder.partitions_for(topic))
    errors = []

    def feed(numbers):
        for n in numbers:
            feeder.send(topic, value=b"%d" % n, partition=n % partitions).add_errback(errors.append)
        check(not errors, "{}", errors[:1])

    def end():
        feeder.flush(90)
        check(not errors, "{}", errors[:1])

    order = Order(partitions)
    workers = [Worker(i, bootstrap, topic, copy) for i in range(2)]
    report = copy_exactly_once(feed, end, workers, Reader(bootstrap, copy, order), order, lambda: zombie(bootstrap, copy))
    return {**report, "version": kafka.__version__}


main("kafka-python-transactions", program)
