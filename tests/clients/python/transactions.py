"""Shared helpers of the transactional programs. Arguments: BOOTSTRAP TOPIC STOP-FILE.

A feeder produces numbered records until the stop file exists. Two workers in one group, each
with its own transactional ID, copy them to TOPIC-copy, with each batch and its offsets in one
transaction. A worker periodically aborts a transaction whose records are already in the log, and
copies the batch again. A read_committed consumer periodically prints the number of distinct
copies (`ACKED n`). It must see every number exactly once, in partition order, and no aborted
record. Finally, a producer whose transactional ID is taken over must be fenced.
"""

import concurrent.futures
import os
import sys
import threading
import time

from common import WAIT_S, check, wait_for

GROUP = "copiers"
ABORT_EVERY = 9


def within(seconds, step):
    """Runs a call that may hang in a thread. On timeout, abandons it and raises
    `concurrent.futures.TimeoutError`.
    """
    result = concurrent.futures.Future()

    def run():
        try:
            result.set_result(step())
        except BaseException as error:
            result.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return result.result(seconds)


class Helper(threading.Thread):
    """A thread whose failure is reported to the main thread. `work` returns when `leaving` is set."""

    def __init__(self, name):
        super().__init__(name=name, daemon=True)
        self.leaving, self.error = threading.Event(), None

    def run(self):
        try:
            self.work()
        except BaseException as error:
            self.error = error


class Copier(Helper):
    """A worker. Subclasses implement `work`, which calls `deliberate` to decide whether to abort
    each batch.
    """

    def __init__(self, number):
        super().__init__(f"worker-{number}")
        self.batches = self.deliberately = self.aborted = self.replaced = 0

    def deliberate(self):
        """Returns None to commit the batch, or else whether to abort before or after sending its
        offsets.
        """
        self.batches += 1
        if self.batches % ABORT_EVERY:
            return None
        self.deliberately += 1
        return "after" if self.deliberately % 2 else "before"

    def log_error(self, what):
        print(f"{self.name}: {what}", file=sys.stderr)


class Order:
    """Checks that committed records arrive in order and exactly once."""

    def __init__(self, partitions):
        self.partitions, self.count = partitions, 0
        self.next = {p: p for p in range(partitions)}

    def accept(self, partition, value, offset):
        number = int(value)
        wanted = self.next[partition]
        check(number == wanted, "copy-{}: {} at {} where {} was next", partition, number, offset, wanted)
        self.next[partition] = number + self.partitions
        self.count += 1


def copy_exactly_once(feed, end, workers, reader, order, zombie):
    """Runs the test. `feed(numbers)` produces, and `end()` waits for delivery and fails on any
    error.
    """
    for thread in [*workers, reader]:
        thread.start()

    def healthy():
        for thread in [*workers, reader]:
            if thread.error:
                raise thread.error
        return True

    n, last_report, stop = 0, 0.0, sys.argv[3]
    while not os.path.exists(stop):
        if n - order.count < 3000:
            feed(range(n, n + 30))
            n += 30
        time.sleep(0.01)
        healthy()
        if time.monotonic() - last_report > 0.05:
            last_report = time.monotonic()
            print(f"ACKED {order.count}", flush=True)
    end()
    wait_for("every copy", lambda: healthy() and order.count == n)
    for worker in workers:
        worker.leaving.set()
        worker.join(WAIT_S)
        check(not worker.is_alive(), "{} did not leave", worker.name)
    zombie()
    time.sleep(0.5)
    healthy()
    check(order.count == n, "{} copies of {} records", order.count, n)
    deliberately = sum(w.deliberately for w in workers)
    check(deliberately > 0, "no transaction was aborted deliberately")
    return {"records": n, "deliberately": deliberately, "aborted": sum(w.aborted for w in workers),
            "replaced": sum(w.replaced for w in workers)}
