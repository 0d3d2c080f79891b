"""Relays the topic `in` to `out`, with the design of a seed.

Usage: python service.py SEED [CONSUMER_SETTING=VALUE ...]
"""

import os
import signal
import sys
import threading
import time
from collections import defaultdict, deque
from concurrent.futures import Future, ThreadPoolExecutor, as_completed

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from design import Buffer, Commit, Offsets, Send, Workers, generate

OUTPUT_PARTITIONS = 2
POLL_TIMEOUT = 1.0


def log(message):
    print(message, file=sys.stderr, flush=True)


def abort(error):
    """Exits from any thread, without a commit."""
    log(f"fatal: {error}")
    os._exit(1)


class Task:
    """A record and its progress."""

    def __init__(self, record):
        self.record = record
        self.is_dispatched = False
        self.finished = threading.Event()


class Service:
    """The relay. Only the polling thread uses the consumer, the buffer and `uncommitted`."""

    def __init__(self, design, settings):
        self.design = design
        kafka = {"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"]}
        # Idempotence keeps the delivery reports of a partition in order.
        self.producer = Producer(kafka | {"enable.idempotence": True})
        group = {
            "group.id": "relay",
            "auto.offset.reset": "earliest",
            "enable.auto.commit": design.commit is Commit.AUTO,
            "enable.auto.offset.store": design.client_stores_offsets,
            "auto.commit.interval.ms": round(design.commit_interval * 1000),
        }
        self.consumer = Consumer(kafka | group | settings)
        self.pool = ThreadPoolExecutor(design.threads)
        self.partition_workers = defaultdict(lambda: ThreadPoolExecutor(1))
        self.buffer = []
        self.uncommitted = defaultdict(deque)
        self.unfinished = set()
        self.flush_at = 0
        self.commit_at = time.monotonic() + design.commit_interval
        self.is_stopping = False

    def run(self):
        if self.design.handles_sigterm:
            signal.signal(signal.SIGTERM, self.on_sigterm)
        threading.Thread(target=self.serve_delivery_reports, daemon=True).start()
        self.consumer.subscribe(["in"], on_revoke=self.on_revoke)
        while not self.is_stopping:
            self.poll()
            is_full = len(self.buffer) >= self.design.buffer_size
            if is_full or time.monotonic() >= self.flush_at:
                self.flush()
            self.commit_if_due()
        self.flush()
        self.await_unfinished()
        self.commit()
        self.consumer.close()

    def on_sigterm(self, _number, _frame):
        self.is_stopping = True

    def on_revoke(self, _consumer, partitions):
        # The records in progress are still sent, but only the next owner commits them.
        for partition in partitions:
            self.uncommitted.pop(partition.partition, None)

    def serve_delivery_reports(self):
        # This thread replaces `Producer.flush`, which wakes up every 10 ms.
        try:
            while True:
                self.producer.poll(60)
        except Exception as error:
            abort(error)

    def poll(self):
        timeout = POLL_TIMEOUT
        if self.buffer:
            timeout = min(timeout, self.flush_at - time.monotonic())
        record = self.consumer.poll(max(timeout, 0.001))
        if record is None:
            return
        if error := record.error():
            if error.fatal():
                abort(error)
            log(error)
            return
        starts_batch = self.design.buffer is Buffer.AGE and not self.buffer
        if starts_batch or self.design.buffer is Buffer.IDLE:
            self.flush_at = time.monotonic() + self.design.buffer_interval
        task = Task(record)
        self.buffer.append(task)
        self.uncommitted[record.partition()].append(task)

    def flush(self):
        batch, self.buffer = self.buffer, []
        self.unfinished.update(batch)
        forked = []
        for task in batch:
            match self.design.workers:
                case Workers.INLINE:
                    self.process(task)
                case Workers.FORK_JOIN:
                    forked.append(self.pool.submit(self.process, task))
                case Workers.POOL:
                    self.pool.submit(self.process, task)
                case Workers.PER_PARTITION:
                    self.partition_workers[task.record.partition()].submit(self.process, task)
            task.is_dispatched = True
        for _ in as_completed(forked):
            if self.design.offsets in (Offsets.HIGHEST, Offsets.CONTIGUOUS):
                self.commit_if_due()
        if self.design.offsets is Offsets.AWAITED:
            self.await_unfinished()

    def await_unfinished(self):
        for task in self.unfinished.copy():
            task.finished.wait()

    def process(self, task):
        time.sleep(self.design.work_time(task.record.value()))
        delivery = self.send(task.record)
        match self.design.send:
            case Send.EXIT:
                self.finish(task, delivery.result())
            case Send.RETRY:
                while error := delivery.result():
                    log(f"retrying: {error}")
                    time.sleep(1)
                    delivery = self.send(task.record)
                self.finish(task)
            case Send.CALLBACK:
                delivery.add_done_callback(lambda done: self.finish(task, done.result()))
            case Send.LOG:
                if error := delivery.result():
                    log(f"send failed: {error}")
                self.finish(task)
            case Send.FORGET:
                self.finish(task)

    def send(self, record):
        """Returns a future of the delivery error, which is `None` after a success."""
        delivery = Future()
        try:
            # The records of an input partition stay together, so they are acknowledged in order.
            self.producer.produce(
                "out",
                record.value(),
                partition=record.partition() % OUTPUT_PARTITIONS,
                on_delivery=lambda error, _: delivery.set_result(error),
            )
        except (BufferError, KafkaException) as error:
            abort(error)
        return delivery

    def finish(self, task, error=None):
        if error:
            abort(error)
        self.unfinished.discard(task)
        task.finished.set()

    def commit_if_due(self):
        if self.design.commit is Commit.TIMER:
            if time.monotonic() < self.commit_at:
                return
            self.commit_at = time.monotonic() + self.design.commit_interval
        self.commit()

    def commit(self):
        offsets = []
        for partition, tasks in self.uncommitted.items():
            last = None
            while tasks and self.may_commit_first(tasks):
                last = tasks.popleft()
            if last:
                offsets.append(TopicPartition("in", partition, last.record.offset() + 1))
        if not offsets or self.design.client_stores_offsets:
            return
        try:
            if self.design.commit is Commit.AUTO:
                self.consumer.store_offsets(offsets=offsets)
            else:
                is_async = self.design.commit is Commit.ASYNC
                self.consumer.commit(offsets=offsets, asynchronous=is_async)
        except KafkaException as error:
            log(f"commit failed, so records may be delivered again: {error}")

    def may_commit_first(self, tasks):
        match self.design.offsets:
            case Offsets.POLLED:
                return True
            case Offsets.DISPATCHED | Offsets.AWAITED:
                return tasks[0].is_dispatched
            case Offsets.HIGHEST:
                return any(task.finished.is_set() for task in tasks)
            case Offsets.CONTIGUOUS:
                return tasks[0].finished.is_set()


if __name__ == "__main__":
    settings = dict(argument.split("=", 1) for argument in sys.argv[2:])
    try:
        Service(generate(int(sys.argv[1])), settings).run()
    except KafkaException as error:
        abort(error)
