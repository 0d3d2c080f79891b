"""Derives the design of a relay from a seed, and from the design whether it can lose a record.

`python design.py 1..60` lists the designs of these seeds.
"""

import math
import random
import sys
from dataclasses import dataclass
from enum import Enum, auto


class Commit(Enum):
    """How offsets reach the broker."""

    AUTO = auto()  # The client commits the stored offsets in the background.
    SYNC = auto()  # The service commits each new offset, and waits for the response.
    ASYNC = auto()  # The service commits each new offset without waiting.
    TIMER = auto()  # The service commits at an interval.


class Offsets(Enum):
    """Which offsets are committed."""

    POLLED = auto()  # All that `poll` has returned. With `Commit.AUTO`, the client stores them.
    DISPATCHED = auto()  # All that have left the buffer.
    AWAITED = auto()  # Those of a batch, after waiting for all of its records.
    HIGHEST = auto()  # The highest finished offset.
    CONTIGUOUS = auto()  # The highest finished offset with no unfinished record before it.


class Buffer(Enum):
    """When a buffer that is not full is flushed."""

    NONE = auto()
    AGE = auto()  # Its first record has waited for the interval.
    IDLE = auto()  # No record has arrived for the interval.


class Workers(Enum):
    """Which threads process the records."""

    INLINE = auto()  # The polling thread.
    FORK_JOIN = auto()  # A pool, for which the polling thread waits after each batch.
    POOL = auto()  # A pool in the background.
    PER_PARTITION = auto()  # One background thread for each partition.


class Send(Enum):
    """How the result of a send is checked."""

    EXIT = auto()  # The worker waits for it, and exits after an error.
    RETRY = auto()  # The worker waits for it, and sends again after an error.
    CALLBACK = auto()  # The delivery callback finishes the record, or exits after an error.
    LOG = auto()  # The worker waits for it, and only logs an error.
    FORGET = auto()  # The result is ignored.


@dataclass(frozen=True)
class Design:
    """The choices that define a service. All durations are in seconds."""

    seed: int
    commit: Commit
    commit_interval: float
    offsets: Offsets
    buffer: Buffer
    buffer_size: int
    buffer_interval: float
    workers: Workers
    threads: int
    slow_work: float
    send: Send
    handles_sigterm: bool

    @property
    def client_stores_offsets(self):
        return self.commit is Commit.AUTO and self.offsets is Offsets.POLLED

    def bugs(self):
        """Returns each reason for which a committed record may have no output."""
        is_buffered = self.buffer is not Buffer.NONE
        ignores_completion = self.offsets in (Offsets.POLLED, Offsets.DISPATCHED)
        works_in_background = self.workers in (Workers.POOL, Workers.PER_PARTITION)
        forks_batches = self.workers is Workers.FORK_JOIN and is_buffered
        finishes_out_of_order = self.workers is Workers.POOL or forks_batches

        bugs = []
        if is_buffered and self.offsets is Offsets.POLLED:
            bugs.append("commits-buffered")
        if works_in_background and ignores_completion:
            bugs.append("commits-queued")
        if finishes_out_of_order and self.offsets is Offsets.HIGHEST:
            bugs.append("commits-out-of-order")
        if self.send in (Send.LOG, Send.FORGET):
            bugs.append("unchecked-send")
        if self.send is Send.CALLBACK and ignores_completion:
            bugs.append("unawaited-send")
        if self.client_stores_offsets and not bugs:
            bugs.append("commits-current")
        return bugs

    def work_time(self, value):
        """Returns a record's processing time, which is the same in each run. A fifth are slow."""
        rng = random.Random(f"{self.seed} {value}")
        return self.slow_work if rng.random() < 0.2 else rng.uniform(0.005, 0.05)

    def __str__(self):
        commit, buffer, workers = self.commit.name, self.buffer.name, self.workers.name
        if self.commit in (Commit.AUTO, Commit.TIMER):
            commit += f":{self.commit_interval}s"
        if self.buffer is not Buffer.NONE:
            buffer += f":{self.buffer_size}:{self.buffer_interval}s"
        if self.workers in (Workers.FORK_JOIN, Workers.POOL):
            workers += f":{self.threads}"
        return (
            f"[{','.join(self.bugs()) or 'correct'}] commit={commit} offsets={self.offsets.name} "
            f"buffer={buffer} workers={workers} slow={self.slow_work}s send={self.send.name} "
            f"sigterm={self.handles_sigterm}"
        ).lower()


# The percentage of seeds for each kind of design. Without these weights, most lossy services would
# have an unchecked send, which any failed write reveals.
KINDS = {
    "correct": 50,
    "commits-buffered": 16,
    "commits-queued": 8,
    "commits-out-of-order": 12,
    "other": 14,
}


def generate(seed):
    """Picks a kind of design, and repeats the independent choices until they have that kind."""
    rng = random.Random(seed)
    [wanted] = rng.choices(list(KINDS), list(KINDS.values()))
    while True:
        design = Design(
            seed=seed,
            commit=rng.choice(list(Commit)),
            commit_interval=log_uniform(rng, 0.1, 30),
            offsets=rng.choice(list(Offsets)),
            buffer=rng.choice(list(Buffer)),
            buffer_size=rng.choice([5, 10, 20, 50, 100]),
            buffer_interval=log_uniform(rng, 0.1, 30),
            workers=rng.choice(list(Workers)),
            threads=rng.choice([2, 4, 8]),
            # A full buffer must take less than max.poll.interval.ms.
            slow_work=log_uniform(rng, 0.1, 2.5),
            send=rng.choice(list(Send)),
            handles_sigterm=rng.choice([False, True]),
        )
        kind = ",".join(design.bugs()) or "correct"
        if wanted == (kind if kind in KINDS else "other"):
            return design


def log_uniform(rng, low, high):
    return round(math.exp(rng.uniform(math.log(low), math.log(high))), 1)


def seeds(text):
    """Parses seeds and inclusive ranges, such as `1..10,15`."""
    parsed = []
    for part in text.split(","):
        first, _, last = part.partition("..")
        if int(last or first) < int(first):
            raise ValueError(f"the range {part} is empty; put the lower seed first")
        parsed.extend(range(int(first), int(last or first) + 1))
    return parsed


if __name__ == "__main__":
    for seed in seeds(sys.argv[1]):
        print(seed, generate(seed))
