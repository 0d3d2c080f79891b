"""librdkafka clients that record a history for anomaly checking.

Arguments: BOOTSTRAP TOPIC STOP-FILE ENDS-FILE HISTORY-FILE TRANSACTIONAL SEED.

Two idempotent producers and TRANSACTIONAL transactional producers send unique values until the
stop file exists. A read_uncommitted and a read_committed consumer use manual assignment and
occasionally seek back. Two read_committed groups of two, one classic and one with the consumer
protocol (KIP-848), commit offsets. Every send, result and poll is a line in the history file
(`klamm_tests::history`). Progress is printed periodically: `ACKED n`, `COMMITTED n`
(transactions) and `POLLED uncommitted committed classic consumer`. After all producers stop
(`QUIET`), the ends file appears with each partition's end offset. Every kind of consumer reads
up to those offsets, and a final consumer reads everything from the beginning.
"""

import faulthandler
import json
import logging
import os
import random
import sys
import threading
import time

import confluent_kafka as ck

from common import WAIT_S, check, main, wait_for

TIMEOUT_S = 150.0
STALL_S = 30
DEBUG = os.environ.get("KLAMM_CLIENT_DEBUG")  # what librdkafka tells of itself: eos,protocol
# These errors mean that the record is definitely not in the log. Any other error is indeterminate,
# even "purged in queue", because the queue also holds sent records that await a retry.
NEVER_SENT = (ck.KafkaError.MSG_SIZE_TOO_LARGE,)


class History:
    """The history file: one line per event, in the order this program observed them."""

    def __init__(self, path):
        # The file stays open until the program exits.
        self.file = open(path, "w", encoding="ascii")  # noqa: SIM115
        self.lock = threading.Lock()

    def write(self, client_id, action, **more):
        line = json.dumps({"client": client_id, "event": action, **more}, separators=(",", ":"))
        with self.lock:
            self.file.write(line + "\n")

    def close(self):
        with self.lock:
            self.file.close()


class Context:
    """State shared by all threads."""

    def __init__(self):
        self.bootstrap, self.topic, self.stop, self.ends_file, history = sys.argv[1:6]
        self.transactional, self.seed = int(sys.argv[6]), int(sys.argv[7])
        self.history = History(history)
        self.acked = self.committed = 0
        self.partitions = 0
        self.done = threading.Event()
        self.ends = None

    def stopped(self):
        return os.path.exists(self.stop)

    def name(self, partition):
        return f"{self.topic}-{partition}"

    def config(self, **more):
        return {
            "bootstrap.servers": self.bootstrap, "retry.backoff.ms": 50, "retry.backoff.max.ms": 300,
            "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 300, "socket.timeout.ms": 3000,
            "topic.metadata.refresh.fast.interval.ms": 50,
            **({"debug": DEBUG} if DEBUG else {}),
            **{key.replace("_", "."): value for key, value in more.items()},
        }


def is_fatal(error):
    """Returns whether librdkafka raised the error. During a delivery report, it may be the cause of
    another exception.
    """
    return isinstance(error, ck.KafkaException) or isinstance(error.__cause__, ck.KafkaException)


class Worker(threading.Thread):
    def __init__(self, context, name):
        super().__init__(name=name, daemon=True)
        self.context, self.error = context, None
        self.random = random.Random(f"{context.seed} {name}")

    def run(self):
        try:
            self.work()
        except BaseException as error:
            print(f"{self.name}: {error!r}", file=sys.stderr, flush=True)
            self.error = error


class Log(logging.Handler):
    """Watches a producer's librdkafka log.

    When responses for one partition arrive out of order, librdkafka bumps the epoch for all
    partitions and resends pending retries as new records, which may already be in the log.
    """

    def __init__(self, history, client_id):
        super().__init__()
        self.history, self.client_id = history, client_id

    def emit(self, record):
        if "bumped epoch" in record.getMessage():
            self.history.write(self.client_id, "bump")
        if DEBUG:
            print(record.getMessage(), file=sys.stderr, flush=True)


class Producer(Worker):
    """A producer worker, which replaces its client after a fatal error. Its values start at `index`
    million.
    """

    def __init__(self, context, index, transactional):
        super().__init__(context, f"{'t' if transactional else 'p'}{index}")
        self.transactional = transactional
        self.next_value, self.incarnation, self.transactions = (index + 1) * 1_000_000, 0, 0

    def open(self):
        """Starts a new incarnation of the producer."""
        self.incarnation += 1
        self.client_id = f"{self.name}.{self.incarnation}"
        config = self.context.config(client_id=self.client_id, acks="all", enable_idempotence=True, linger_ms=2,
                                   message_timeout_ms=60_000, request_timeout_ms=3_000)
        if self.transactional:
            config |= {"transactional.id": self.name, "transaction.timeout.ms": 15_000, "message.timeout.ms": 14_000}
        log = logging.Logger(self.client_id)
        log.addHandler(Log(self.context.history, self.client_id))
        self.producer = ck.Producer(config | {"debug": f"eos,{DEBUG}" if DEBUG else "eos"}, logger=log)
        self.context.history.write(self.client_id, "produce", acks="all", idempotent=True)

    def send(self, transaction=None):
        value, partition = self.next_value, self.random.randrange(self.context.partitions)
        self.next_value += 1
        more = {"transaction": transaction} if transaction else {}
        self.context.history.write(self.client_id, "send", value=value, to=self.context.name(partition), **more)
        client_id = self.client_id

        def delivered(error, message):
            if error:
                outcome = {"outcome": "failed" if error.code() in NEVER_SENT else "unknown", "why": error.str()}
            else:
                outcome = {"outcome": "ok", "offset": message.offset()}
                self.context.acked += 1
            self.context.history.write(client_id, "sent", value=value, **outcome)

        self.producer.produce(self.context.topic, value=b"%d" % value, partition=partition, on_delivery=delivered)

    def work(self):
        while not self.context.stopped():
            self.open()
            try:
                if self.transactional:
                    self.run_transactions()
                else:
                    self.run_idempotent()
            except (ck.KafkaException, SystemError) as error:
                if not is_fatal(error):
                    raise
                # Kafka itself causes a fatal error if an abort follows a commit whose markers are
                # not yet written, before the new transaction has a partition. It returns
                # INVALID_TXN_STATE, from which librdkafka does not recover.
                print(f"{self.client_id} ends: {error}", file=sys.stderr, flush=True)
                time.sleep(0.1)
            self.settle()
            self.producer = None

    def settle(self):
        """Records the results of in-flight sends before the next incarnation starts."""
        self.producer.purge()
        end = time.monotonic() + TIMEOUT_S
        while len(self.producer) > 0:
            check(time.monotonic() < end, "{}: no reports of {} records", self.client_id, len(self.producer))
            try:
                self.producer.poll(0.05)
            except (ck.KafkaException, SystemError) as error:
                if not is_fatal(error):
                    raise
                # The fatal error is raised again.
                print(f"{self.client_id}: {error}", file=sys.stderr, flush=True)

    def run_idempotent(self):
        # Any call raises a pending fatal error.
        while not self.context.stopped():
            for _ in range(self.random.randrange(1, 4)):
                self.send()
            self.producer.poll(0)
            time.sleep(0.02)
            while len(self.producer) > 300:
                self.producer.poll(0.1)
        check(self.producer.flush(70) == 0, "{}: records are still queued", self.client_id)

    def run_transactions(self):
        retry(lambda: self.producer.init_transactions(30))
        while not self.context.stopped():
            self.transactions += 1
            transaction, commit = f"{self.name}/{self.transactions}", self.random.random() < 0.75
            self.producer.begin_transaction()
            try:
                for _ in range(self.random.randrange(1, 6)):
                    self.send(transaction)
                    self.producer.poll(self.random.random() * 0.02)
                self.end(transaction, commit)
            except ck.KafkaException as error:
                if not error.args[0].txn_requires_abort():
                    raise
                print(f"{self.client_id} aborts: {error}", file=sys.stderr, flush=True)
                self.end(transaction, False, failed=True)
                # The abort purged pending retries, and librdkafka reuses their sequence numbers, so
                # the broker would treat the next record as a duplicate. A new incarnation gets a
                # new epoch.
                raise
            self.producer.poll(0.02)

    def end(self, transaction, commit, failed=False):
        history = self.context.history
        if not failed:
            # Flush before an abort too, so that it does not purge sent records that await a retry.
            self.producer.flush(30)
        history.write(self.client_id, "commit" if commit else "abort", transaction=transaction)
        try:
            retry(self.producer.commit_transaction if commit else self.producer.abort_transaction)
        except ck.KafkaException as error:
            # If the producer can still abort, the transaction was not committed.
            if not error.args[0].txn_requires_abort():
                history.write(self.client_id, "ended", transaction=transaction, outcome="unknown")
            raise
        history.write(self.client_id, "ended", transaction=transaction, outcome="committed" if commit else "aborted")
        self.context.committed += commit


def retry(call):
    """Retries a retriable call until it has a definite result."""
    end = time.monotonic() + TIMEOUT_S
    while True:
        try:
            return call()
        except ck.KafkaException as error:
            if not error.args[0].retriable() or time.monotonic() > end:
                raise


GROUPS = {
    "classic": {"group.id": "classic", "partition.assignment.strategy": "cooperative-sticky", "heartbeat.interval.ms": 300,
                "session.timeout.ms": 10_000},
    "consumer": {"group.id": "consumer", "group.protocol": "consumer"},
}


class Consumer(Worker):
    """A consumer. If `group` is None, it assigns itself all partitions and occasionally seeks back."""

    def __init__(self, context, name, isolation, group=None, seeks=False):
        super().__init__(context, name)
        self.group, self.seeks, self.count = group, seeks, 0
        self.isolation, self.buffer, self.at, self.reached_offsets = isolation, {}, {}, {}

    def work(self):
        more = GROUPS[self.group] if self.group else {"group.id": self.name}
        self.consumer = ck.Consumer(self.context.config(
            client_id=self.name, isolation_level=self.isolation, enable_partition_eof=True, auto_offset_reset="earliest",
            enable_auto_commit=False, fetch_wait_max_ms=100) | more)
        self.context.history.write(self.name, "consume", isolation=self.isolation)
        if self.group:
            self.consumer.subscribe([self.context.topic], on_assign=self.moved, on_revoke=self.moved, on_lost=self.moved)
        else:
            everything = [ck.TopicPartition(self.context.topic, p, 0) for p in range(self.context.partitions)]
            self.moved(None, everything)
            self.consumer.assign(everything)
        last_seek = committed = time.monotonic()
        while not self.finished():
            for _ in range(200):
                if not self.poll(0.05 if not self.buffer else 0):
                    break
            self.flush()
            if self.group and self.at and time.monotonic() - committed > 0.1:
                committed = time.monotonic()
                self.commit()
            if self.seeks and self.at and time.monotonic() - last_seek > 4:
                last_seek = time.monotonic()
                self.seek_randomly()
        self.consumer.close()

    def poll(self, timeout):
        message = self.consumer.poll(timeout)
        if message is None:
            return False
        if message.error():
            if message.error().code() == ck.KafkaError._PARTITION_EOF:
                self.reached_offsets[message.partition()] = message.offset()
            else:
                check(message.error().retriable() or message.error().code() < 0, "{}: {}", self.name, message.error())
            return False
        partition, offset = message.partition(), message.offset()
        self.buffer.setdefault(self.context.name(partition), []).append([offset, int(message.value())])
        self.at[partition] = offset + 1
        self.count += 1
        return True

    def flush(self):
        if self.buffer:
            self.context.history.write(self.name, "poll", records=self.buffer)
            self.buffer = {}

    def moved(self, _consumer, partitions):
        """Records that the positions in these partitions were reset, after flushing earlier polls."""
        self.flush()
        for partition in partitions:
            self.at.pop(partition.partition, None)
            self.reached_offsets.pop(partition.partition, None)
        self.context.history.write(self.name, "move", to=[self.context.name(p.partition) for p in partitions])

    def seek_randomly(self):
        partition = self.random.choice(sorted(self.at))
        to = ck.TopicPartition(self.context.topic, partition, max(0, self.at[partition] - self.random.randrange(1, 200)))
        self.moved(None, [to])
        try:
            self.consumer.seek(to)
        except ck.KafkaException as error:
            # The position is unchanged, which is also recorded as a move.
            print(f"{self.name}: seek: {error}", file=sys.stderr, flush=True)

    def commit(self):
        offsets = [ck.TopicPartition(self.context.topic, p, offset) for p, offset in self.at.items()]
        try:
            self.consumer.commit(offsets=offsets, asynchronous=True)
        except ck.KafkaException as error:
            # The next owner resumes from the last commit (at-least-once).
            print(f"{self.name}: commit: {error}", file=sys.stderr, flush=True)

    def finished(self):
        return self.context.done.is_set()

    def reached(self):
        """Returns the partitions whose end offset this consumer has reached."""
        ends = self.context.ends
        return {p for p, offset in list(self.reached_offsets.items()) if ends is not None and offset >= ends[p]}


class Last(Consumer):
    """Reads everything again, from the beginning to the end offsets."""

    def finished(self):
        if self.reached() != set(range(self.context.partitions)):
            return False
        self.flush()
        ends = {self.context.name(p): end for p, end in enumerate(self.context.ends)}
        self.context.history.write(self.name, "read-all", ends=ends)
        return True


def program(_bootstrap, _unique):
    context = Context()
    metadata_client = ck.Producer(context.config())
    context.partitions = len(metadata_client.list_topics(context.topic, 30).topics[context.topic].partitions)
    producers = [Producer(context, i, False) for i in range(2)]
    producers += [Producer(context, 2 + i, True) for i in range(context.transactional)]
    read_uncommitted = Consumer(context, "uncommitted", "read_uncommitted", seeks=True)
    read_committed = Consumer(context, "committed", "read_committed", seeks=True)
    groups = [[Consumer(context, f"{group}{i}", "read_committed", group) for i in range(2)] for group in GROUPS]
    all_workers = [*producers, read_uncommitted, read_committed, *(member for group in groups for member in group)]
    for worker in all_workers:
        worker.start()

    def alive():
        for worker in all_workers:
            if worker.error:
                raise worker.error

    polled, since = (0, 0), time.monotonic()
    while not context.stopped():
        alive()
        if read_uncommitted.count > polled[0] and read_committed.count > polled[1]:
            polled, since = (read_uncommitted.count, read_committed.count), time.monotonic()
        if time.monotonic() - since > STALL_S:
            # A thread is stalled, so dump the stack traces.
            faulthandler.dump_traceback()
            since = time.monotonic()
        print("ACKED", context.acked, flush=True)
        print("COMMITTED", context.committed, flush=True)
        print("POLLED", read_uncommitted.count, read_committed.count, *(sum(member.count for member in group) for group in groups), flush=True)
        time.sleep(0.1)
    wait_for("the producers' end", lambda: alive() or not any(p.is_alive() for p in producers), TIMEOUT_S)
    alive()
    print("QUIET", flush=True)
    wait_for("the ends", lambda: os.path.exists(context.ends_file), TIMEOUT_S)
    with open(context.ends_file, encoding="ascii") as file:
        context.ends = [int(line) for line in file]
    last = Last(context, "last", "read_committed")
    all_workers.append(last)
    last.start()
    whole = set(range(context.partitions))
    for readers in [[read_uncommitted], [read_committed], *groups]:
        wait_for(f"every end, by {readers[0].name}", lambda r=readers: alive() or set().union(*(x.reached() for x in r)) == whole, TIMEOUT_S)
    wait_for("the last reader", lambda: alive() or not last.is_alive(), TIMEOUT_S)
    context.done.set()
    for worker in all_workers:
        worker.join(WAIT_S)
        check(not worker.is_alive(), "{} does not end", worker.name)
    alive()
    context.history.close()
    return {"acked": context.acked, "committed": context.committed}


main("confluent-history", program)
