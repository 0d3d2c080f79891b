"""The pytest plugin that `klamm explore` loads: it reports each test, and reruns one on request.

After collection, the process forks for each request. Every run then starts from the same state,
without the time that imports take.
"""

from __future__ import annotations

import contextlib
import gc
import inspect
import json
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Generator, Iterator
from pathlib import Path
from types import CodeType, FrameType
from typing import Any

import pytest

DIRECTORY = "KLAMM_EXPLORE_DIR"
#: The top-level modules of the Kafka clients.
CLIENT_MODULES = {"aiokafka", "cimpl", "confluent_kafka", "kafka"}
#: For each kind of client, the methods that use it.
CLIENT_METHODS = {
    "producer": {"produce", "send", "send_and_wait"},
    "consumer": {"assign", "consume", "getmany", "getone", "poll", "subscribe"},
}
#: The plugins whose thread only waits for pytest-xdist's workers, of which one test has none.
IDLE_THREAD_MODULES = {"pytest_rerunfailures"}

# pytest replaces stdin after it has imported this module.
requests = os.fdopen(os.dup(0), "rb") if os.environ.pop("KLAMM_EXPLORE_SERVE", None) else None
# A test may clear the environment.
directory = Path(os.environ[DIRECTORY])
outcome: dict[str, Any] = {}


@pytest.hookimpl(hookwrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None, None, None]:
    """Keeps pytest-xdist from starting workers for one test."""
    if requests is not None and hasattr(config.option, "numprocesses"):
        config.option.numprocesses = 0
    yield


def pytest_sessionstart(session: pytest.Session) -> None:
    """Removes the coverage threshold, which one test cannot meet."""
    coverage: Any = session.config.pluginmanager.get_plugin("_cov")
    if requests is not None and coverage is not None:
        coverage.options.cov_fail_under = 0


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session: pytest.Session) -> None:
    """Returns in the process that runs a requested test."""
    global directory
    if requests is None:
        return
    gc.freeze()
    for line in requests:
        request = json.loads(line)["run"]
        directory = Path(request["directory"])
        if not _can_fork() or not _wait_for_child():
            os.environ[DIRECTORY] = str(directory)
            session.items[:] = [
                item
                for item in session.items
                if any(node.nodeid == request["test"] for node in item.listchain())
            ]
            if not session.items:
                raise pytest.UsageError(f"no selected test has the id {request['test']}")
            return
    os._exit(0)


def _can_fork() -> bool:
    """Returns whether no other thread is needed. A child would lack the others."""
    targets = [getattr(thread, "_target", None) for thread in threading.enumerate()]
    idle = sum(getattr(target, "__module__", None) in IDLE_THREAD_MODULES for target in targets)
    return sys.platform == "linux" and len(os.listdir("/proc/self/task")) == 1 + idle


def _wait_for_child() -> bool:
    """Forks. Returns false in the child, and true in the parent when the child has exited."""
    sys.stdout.flush()
    child = os.fork()
    if child == 0:
        return False
    status = os.waitpid(child, 0)[1]
    # What the test left running must not reach the next cluster. klamm kills this process too.
    for process in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if os.getpgid(int(process)) == os.getpgrp() and int(process) not in _launchers():
                os.kill(int(process), signal.SIGKILL)
    (directory / "exit-code").write_text(f"{os.waitstatus_to_exitcode(status)}\n")
    return True


def _launchers() -> Iterator[int]:
    """Yields the ids of this process and its ancestors."""
    process = os.getpid()
    while process > 1:
        yield process
        process = int(Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[1])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, None, None]:
    """Reports a test that was not skipped."""
    outcome.clear()
    started = time.time()
    yield
    if outcome.get("is_skipped"):
        return
    groups = [node for node in item.listchain() if isinstance(node, (pytest.Class, pytest.Module))]
    test = {
        "id": item.nodeid,
        "parents": [node.nodeid for node in reversed(groups)],
        "started_ms": math.floor(started * 1000),
        "ended_ms": math.ceil(time.time() * 1000),
        "failure": outcome.get("failure"),
        "own": _own_client(item),
    }
    with (directory / "tests.jsonl").open("a", encoding="utf-8") as file:
        file.write(json.dumps(test) + "\n")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    """Notes the test's first failure."""
    report = (yield).get_result()
    if report.skipped:
        outcome["is_skipped"] = True
    elif report.failed:
        message = call.excinfo.exconly() if call.excinfo else report.longreprtext
        if call.excinfo and call.excinfo.errisinstance(AssertionError):
            # pytest appends a comparison of the values.
            message = message.splitlines()[0]
        outcome.setdefault("failure", message)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown() -> Generator[None, None, None]:
    """Keeps a file for as long as the teardown of a passed test waits for an admin client.

    The wait lasts from a call of that client until a function outside the Kafka clients and the
    standard library is called. A hang while a fixture stops the application is the application's.
    """
    marker, is_marked = directory / "admin-cleanup", False
    libraries = CLIENT_MODULES | getattr(sys, "stdlib_module_names", set())

    def follow(frame: FrameType, event: str, _: object) -> None:
        nonlocal is_marked
        if event != "call":
            return
        package, *modules = str(frame.f_globals.get("__name__")).split(".")
        if not is_marked and package in CLIENT_MODULES and "admin" in modules:
            is_marked = True
            marker.touch()
        elif is_marked and package not in libraries:
            is_marked = False
            marker.unlink(missing_ok=True)

    profiler = sys.getprofile()
    if profiler is None and "failure" not in outcome:
        sys.setprofile(follow)
    yield
    if profiler is None:
        sys.setprofile(None)
    marker.unlink(missing_ok=True)


def _own_client(item: pytest.Item) -> str | None:
    """Returns "producer" or "consumer" if the test creates and uses only that kind of client.

    With one producer and one consumer, the requests do not show which is the application's.
    """
    function = inspect.unwrap(getattr(item, "function", _own_client))
    if not inspect.isfunction(function):
        return None
    names = set(_names(function.__code__))
    kinds = _client_kinds(names, function.__globals__)
    # The other kind is not the application's either if a helper of the tests creates it.
    for name, helper in function.__globals__.items():
        is_local = inspect.isfunction(helper) and helper.__module__ == function.__module__
        if is_local and name in names:
            kinds |= _client_kinds(set(_names(helper.__code__)), function.__globals__)
    if len(kinds) != 1:
        return None
    kind = kinds.pop()
    return kind if names & CLIENT_METHODS[kind] else None


def _names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)


def _client_kinds(names: set[str], scope: dict[str, Any]) -> set[str]:
    classes = [scope[name] for name in names if inspect.isclass(scope.get(name))]
    clients = [cls for cls in classes if cls.__module__.partition(".")[0] in CLIENT_MODULES]
    return {
        kind for kind in CLIENT_METHODS for cls in clients if cls.__name__.lower().endswith(kind)
    }
