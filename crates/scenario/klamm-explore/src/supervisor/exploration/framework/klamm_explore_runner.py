"""The pytest plugin that `klamm explore` loads: it reports each test, and reruns one on request.

After collection, the process forks for each request. Every run then starts from the same memory,
without the time that imports take. The forks share files and processes, so klamm confirms each
failure in a process that serves one request and does not fork.
"""

from __future__ import annotations

import contextlib
import gc
import json
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

DIRECTORY = "KLAMM_EXPLORE_DIR"
#: The plugins whose thread only waits for pytest-xdist's workers, of which one test has none.
IDLE_THREAD_MODULES = {"pytest_rerunfailures"}

mode = os.environ.pop("KLAMM_EXPLORE_SERVE", None)
# pytest replaces stdin after it has imported this module.
requests = os.fdopen(os.dup(0), "rb") if mode else None
# A test may clear the environment.
directory = Path(os.environ[DIRECTORY])
outcome: dict[str, Any] = {}


@pytest.hookimpl(hookwrapper=True)
def pytest_cmdline_main(config: pytest.Config) -> Generator[None]:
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
        if mode != "fork" or not _can_fork() or not _wait_for_child(requests.fileno()):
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


def _wait_for_child(channel: int) -> bool:
    """Forks. Returns false in the child, and true in the parent when the child has exited."""
    (directory / "forked").touch()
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
    # The empty line wakes klamm.
    os.write(channel, f"{os.waitstatus_to_exitcode(status)}\n\n".encode())
    return True


def _launchers() -> Iterator[int]:
    """Yields the ids of this process and its ancestors."""
    process = os.getpid()
    while process > 1:
        yield process
        process = int(Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[1])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None]:
    """Reports a test."""
    outcome.clear()
    started = time.time()
    yield
    groups = [node for node in item.listchain() if isinstance(node, (pytest.Class, pytest.Module))]
    test = {
        "id": item.nodeid,
        "parents": [node.nodeid for node in reversed(groups)],
        "started_ms": math.floor(started * 1000),
        "ended_ms": math.ceil(time.time() * 1000),
        "failure": outcome.get("failure"),
        "failed_ms": outcome.get("failed_ms"),
        "skipped": outcome.get("is_skipped", False) and "failure" not in outcome,
    }
    with (directory / "tests.jsonl").open("a", encoding="utf-8") as file:
        file.write(json.dumps(test) + "\n")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(call: pytest.CallInfo[None]) -> Generator[None, Any]:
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
        outcome.setdefault("failed_ms", math.ceil(call.stop * 1000))
