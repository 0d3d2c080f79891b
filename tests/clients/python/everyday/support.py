"""The registry of cases, and the clients that they share."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from urllib.request import ProxyHandler, build_opener

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    ResourceType,
)

PROGRAM = [sys.executable, os.path.dirname(os.path.abspath(__file__))]
CASES = {}
CHILDREN = {}
WAIT = 4  # Seconds that a test waits for records that will not arrive.
DEADLINE = 30  # Seconds within which a step of the setup succeeds.


class TestFailed(Exception):
    """The assertion of the imitated test failed."""


class Unproven(str):
    """A fix that klamm must not print, because the recording does not prove that it applies."""


@dataclass
class Case:
    function: Callable[[bool], None]
    # The options of `klamm run`.
    options: str
    # The kind of the first diagnosis, or None if klamm must print only what the test did.
    kind: str | None
    # Text that the explanation must contain.
    keywords: Sequence[str] = ()
    # The printed fix, or the one of its alternatives, that `--fixed` applies. None if there is none.
    fix: str | None = None
    fixed_options: str | None = None
    # The warnings that the fix makes harmless instead of removing them.
    remaining: Sequence[str] = ()
    # The client whose program the variable EVERYDAY_PROGRAM must have, as a JSON array.
    needs: str | None = None
    # Whether the case waits for no timeout, and so is a part of the default run.
    is_quick: bool = False


def case(*arguments, name=None, **options):
    def register(function):
        CASES[name or function.__name__.replace("_", "-")] = Case(function, *arguments, **options)
        return function

    return register


def child(function):
    """Registers a function that `in_child` runs in a process of its own."""
    CHILDREN[function.__name__] = function
    return function


def child_command(function, fixed):
    return [*PROGRAM, "--child", function.__name__] + ["--fixed"] * fixed


def in_child(function, fixed):
    subprocess.run(child_command(function, fixed), check=True, timeout=DEADLINE)


def other_program(*arguments):
    """Returns the command of the program in another language."""
    return [
        *json.loads(os.environ["EVERYDAY_PROGRAM"]),
        os.environ["KLAMM_BOOTSTRAP_SERVERS"],
        *arguments,
    ]


def run_other_program(name, fixed):
    expect(
        subprocess.run(other_program(name, *["--fixed"] * fixed), timeout=2 * DEADLINE).returncode,
        0,
    )


def api(path, body=None):
    with build_opener(ProxyHandler({})).open(
        os.environ["KLAMM_HTTP_URL"] + path, body, DEADLINE
    ) as response:
        return json.load(response)


def steps(*lines):
    """Runs steps of the scenario language, such as faults."""
    result = api("/v1/steps", "\n".join(lines).encode())
    if not result["passed"]:
        raise RuntimeError(result["message"])


def eventually(condition, seconds=DEADLINE):
    """Returns whether the condition becomes true in time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def wait_for(condition):
    if not eventually(condition):
        raise RuntimeError("a condition of the setup did not become true")


def admin():
    return AdminClient(settings("setup"))


def configure_group(group, key, value):
    entry = ConfigEntry(key, value, incremental_operation=AlterConfigOpType.SET)
    client = admin()
    for result in client.incremental_alter_configs(
        [ConfigResource(ResourceType.GROUP, group, incremental_configs=[entry])]
    ).values():
        result.result(DEADLINE)


def wait(fixed):
    """Returns how long a test waits. Only a case that fails needs a short time, and a busy machine a long one."""
    return DEADLINE if fixed else WAIT


def stored(topic):
    """Returns the values in a topic, without a consumer that klamm would observe."""
    printed = subprocess.run(
        [
            os.environ["KLAMM"],
            "consume",
            "--bootstrap-server",
            os.environ["KLAMM_BOOTSTRAP_SERVERS"],
            topic,
            "--exit",
            "--json",
        ],
        capture_output=True,
        check=True,
        timeout=DEADLINE,
    )
    return [json.loads(line)["value"] for line in printed.stdout.splitlines()]


def expect(actual, expected):
    if actual != expected:
        raise TestFailed(f"expected {expected!r}, got {actual!r}")


def settings(client, extra=None):
    servers = os.environ["KLAMM_BOOTSTRAP_SERVERS"]
    return {"bootstrap.servers": servers, "client.id": client, "log_level": 0, **(extra or {})}


def producer(extra=None, client="shop"):
    return Producer(settings(client, extra))


def consumer(topics, extra=None, client="checker", group="billing"):
    defaults = {"group.id": group, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 300}
    result = Consumer(settings(client, {**defaults, **(extra or {})}))
    result.subscribe(topics.split(","))
    return result


def try_send(topic, values, extra=None, client="shop", seconds=WAIT):
    """Returns the number of acknowledged records."""
    errors = []
    writer = producer(extra, client)
    for value in values:
        writer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    writer.flush(seconds)
    return sum(error is None for error in errors)


def send(topic, values, extra=None, client="shop"):
    if try_send(topic, values, extra, client, DEADLINE) != len(values):
        raise RuntimeError("the setup could not write its records")


def receive(reader, count, seconds=WAIT):
    values = []
    deadline = time.monotonic() + seconds
    while len(values) < count and time.monotonic() < deadline:
        message = reader.poll(0.1)
        if message is not None and message.error() is None:
            values.append(message.value())
    return values


def receive_and_close(reader, count, seconds=WAIT):
    values = receive(reader, count, seconds)
    reader.close()
    return values


def await_assignment(reader):
    deadline = time.monotonic() + DEADLINE
    while not reader.assignment():
        if time.monotonic() > deadline:
            raise RuntimeError("the setup received no assignment")
        reader.poll(0.1)


def next_message(reader):
    """Returns the next record, which the setup has written."""
    message = reader.poll(DEADLINE)
    if message is None or message.error() is not None:
        raise RuntimeError("the setup received no record")
    return message
