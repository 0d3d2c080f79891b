"""`pytest --klamm-explore`, a front end for the command `klamm explore`."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections import deque
from collections.abc import Generator
from typing import IO, TYPE_CHECKING, Any

import pytest

from klamm._errors import KlammError

if TYPE_CHECKING:
    from pluggy import Result

#: The exit code of `klamm explore` if the tests could not be explored.
NOT_EXPLORED = 2
#: The number of lines of stderr that are repeated if `klamm explore` prints no result.
MAX_STDERR_LINES = 10

#: The options that are passed on. `--klamm-faults` becomes `--faults`.
OPTIONS: dict[str, dict[str, Any]] = {
    "--klamm-faults": {
        "metavar": "LIST",
        "help": "faults to explore, separated by commas: default, all, or names such as rebalance",
    },
    "--klamm-ignore-client": {
        "metavar": "GLOB",
        "action": "append",
        "help": "explore no faults for the clients with this client.id, or with a role such as "
        "producer=TOPIC; can be repeated",
    },
    "--klamm-allow": {
        "metavar": "CLASS",
        "action": "append",
        "help": "accept the failures of this class, such as duplicate; can be repeated",
    },
    "--klamm-baseline": {"metavar": "FILE", "help": "accept the failures that this file lists"},
    "--klamm-guarantee": {
        "metavar": "GUARANTEE",
        "help": "the guarantee to check: at-least-once (default), exactly-once or none",
    },
    "--klamm-budget": {"metavar": "DURATION", "help": "time limit of the exploration, such as 60s"},
    "--klamm-jobs": {
        "metavar": "N",
        "help": "number of simultaneous runs; use 1 if the tests share a database or a port",
    },
    "--klamm-as-configured": {
        "action": "store_true",
        "help": "keep the configured brokers and replication factors instead of using three",
    },
}


def add_options(parser: pytest.Parser) -> None:
    """Adds the command-line options."""
    group = parser.getgroup("klamm")
    group.addoption(
        "--klamm-explore",
        action="store_true",
        help="rerun each test that has Kafka traffic once for each fault that could affect it",
    )
    for name, settings in OPTIONS.items():
        group.addoption(name, **settings)


def configure(config: pytest.Config) -> None:
    """Registers the plugin if it is enabled."""
    given = {name: value for name in OPTIONS if (value := config.getoption(name))}
    if not config.getoption("klamm_explore"):
        if given:
            raise pytest.UsageError(f"{next(iter(given))} needs --klamm-explore")
    # The variable is set in the runs that `klamm explore` starts.
    elif not os.environ.get("KLAMM_EXPLORE_DIR") and _runs_tests(config):
        config.pluginmanager.register(Explorer(_arguments(given)))


def _runs_tests(config: pytest.Config) -> bool:
    listings = "collectonly setuponly setupplan showfixtures show_fixtures_per_test cacheshow"
    return not any(config.getoption(name, None) for name in listings.split())


def _arguments(given: dict[str, Any]) -> list[str]:
    """Converts pytest's options to those of `klamm explore`."""
    return [
        name.replace("klamm-", "") + ("" if value is True else f"={value}")
        for name, values in given.items()
        for value in (values if isinstance(values, list) else [values])
    ]


def _explore(config: pytest.Config, arguments: list[str]) -> dict[str, Any]:
    """Runs `klamm explore` on this pytest command, and returns its JSON result."""
    # Only explorations pay for the import.
    from klamm import _binary

    invocation = config.invocation_params
    test = [sys.executable, "-m", "pytest", *map(str, invocation.args)]
    progress: deque[str] = deque(maxlen=MAX_STDERR_LINES)
    with tempfile.TemporaryFile() as stdout:
        try:
            process = subprocess.Popen(
                [_binary.find(), "explore", "--json", "--each-test", *arguments, "--", *test],
                cwd=invocation.dir,
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=subprocess.PIPE,
                encoding="utf-8",
                errors="replace",
            )
        except (KlammError, OSError) as error:
            return {"exit_code": NOT_EXPLORED, "text": f"klamm cannot be started: {error}"}
        with process:
            try:
                for line in process.stderr or ():
                    progress.append(line)
                    print(line, end="", file=sys.stderr, flush=True)
            except BaseException:
                # klamm stops its runs, and saves and prints the results so far.
                process.terminate()
                print(process.communicate()[1], end="", file=sys.stderr)
                if result := _read_result(stdout):
                    print(result["text"], file=sys.stderr)
                raise
        text = f"klamm explore exited with {process.returncode}:\n{''.join(progress)}"
        return _read_result(stdout) or {"exit_code": NOT_EXPLORED, "text": text}


def _read_result(stdout: IO[bytes]) -> dict[str, Any] | None:
    stdout.seek(0)
    try:
        result: dict[str, Any] = json.load(stdout)
    except ValueError:
        return None
    return result


def _verdict(summary: str) -> str:
    """Returns the first line of a summary, which has the verdict and the coverage."""
    return summary.partition("\n")[0]


class Explorer:
    """Explores the tests before pytest runs them normally, and adds the results to that run."""

    def __init__(self, arguments: list[str]) -> None:
        self._arguments = arguments
        self._result: dict[str, Any] = {"exit_code": 0, "text": ""}
        #: The result of each explored test or of its group, by node ID.
        self._tests: dict[str, dict[str, Any]] = {}
        self._summary: list[str] = []
        #: The exit codes whose reasons are shown as failures of tests.
        self._shown_codes: set[int] = set()

    # pytest-xdist starts its workers later in this hook.
    @pytest.hookimpl(tryfirst=True)
    def pytest_sessionstart(self, session: pytest.Session) -> None:
        if hasattr(session.config, "workerinput"):
            tests = session.config.workerinput["klamm_explored"]
        else:
            self._result = _explore(session.config, self._arguments)
            tests = self._result.get("tests", [])
        self._tests = {member: test for test in tests for member in test["members"] or [test["id"]]}

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        node.workerinput["klamm_explored"] = self._result.get("tests", [])

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, Result[pytest.TestReport]]:
        outcome = yield
        if outcome.excinfo is not None:
            return
        report = outcome.get_result()
        test = self._tests.get(report.nodeid)
        if test is not None and test["exit_code"] != 0 and report.when == "call" and report.passed:
            report.outcome, report.longrepr = "failed", test["text"]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        test = self._tests.get(report.nodeid)
        if test is None or report.when != "call":
            return
        if report.passed:
            self._summary.append(f"{report.nodeid} {_verdict(test['text'])}")
        elif report.longrepr == test["text"]:
            self._shown_codes.add(test["exit_code"])

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        code, text = self._result["exit_code"], self._result["text"]
        self._summary.append(_verdict(text) if code in self._shown_codes else text)
        if code != 0 and session.exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            session.exitstatus = code

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        terminalreporter.section("klamm explore")
        terminalreporter.write_line("\n".join(self._summary).rstrip())
