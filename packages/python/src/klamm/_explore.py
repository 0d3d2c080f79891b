"""`pytest --klamm-explore`, which reruns each test with the `klamm` fixture under faults."""

from __future__ import annotations

from collections.abc import Generator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import pytest
from _pytest.runner import runtestprotocol

from klamm._errors import KlammError

if TYPE_CHECKING:
    from pluggy import Result

    from klamm import Cluster

#: The heading of the section that a passed test's report gets.
SECTION = "klamm explore"


def add_options(parser: pytest.Parser) -> None:
    """Adds the command-line options."""
    group = parser.getgroup("klamm")
    group.addoption(
        "--klamm-explore",
        action="store_true",
        help="rerun each test that uses the klamm fixture once for each fault that could affect it",
    )
    group.addoption(
        "--klamm-faults",
        metavar="LIST",
        help="faults to explore, separated by commas: default, all, or names such as rebalance",
    )
    group.addoption(
        "--klamm-ignore-client",
        metavar="GLOB",
        action="append",
        default=[],
        help="explore no faults for the clients whose client.id matches; can be repeated",
    )


def configure(config: pytest.Config) -> None:
    """Registers the plugin if it is enabled."""
    faults, ignored = config.getoption("klamm_faults"), config.getoption("klamm_ignore_client")
    if config.getoption("klamm_explore"):
        config.pluginmanager.register(Explorer(faults, ignored))
    elif faults or ignored:
        raise pytest.UsageError("--klamm-faults and --klamm-ignore-client need --klamm-explore")


@dataclass
class Run:
    """One run of a test, with its fixtures."""

    token: str | None
    cluster: Cluster | None = None
    #: The response of `GET /v1/exploration` at the end of the test.
    state: dict[str, Any] = field(default_factory=dict)
    #: The reason that there is no state.
    error: str | None = None
    failure: str | None = None
    is_skipped: bool = False

    @property
    def has_fired(self) -> bool:
        return bool(self.state.get("fired"))

    @property
    def is_broken(self) -> bool:
        return self.has_fired and self.failure is not None


@dataclass
class Conclusion:
    """The result of exploring one test."""

    text: str
    is_failure: bool = False


class Explorer:
    """Explores a test before pytest runs it normally, and adds the result to that run's report.

    The normal run has no faults, so it also shows that the test has not started to fail by itself.
    """

    def __init__(self, faults: str | None, ignored_clients: list[str]) -> None:
        self._query = {"faults": faults, "ignore_clients": ",".join(ignored_clients)}
        self._run: Run | None = None
        self._conclusion: Conclusion | None = None
        self._summary: list[str] = []

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> None:
        is_explored = "klamm" in getattr(item, "fixturenames", ())
        self._conclusion = None
        if is_explored and item.get_closest_marker("xfail") is None:
            self._conclusion = self._explore(item)

    def _explore(self, item: pytest.Item) -> Conclusion | None:
        baseline = self._execute(item, None)
        if baseline.is_skipped:
            return None
        if problem := baseline.failure or baseline.error:
            return Conclusion(f"The test could not be explored without faults: {problem}", True)
        tokens: list[str] = baseline.state.get("tokens", [])
        failures: dict[str, Run] = {}
        failed, notes = 0, []
        for token in tokens:
            run = self._execute(item, token)
            if run.is_broken and self._execute(item, token).is_broken:
                failed += 1
                # Tokens that differ only in their offset usually have the same cause.
                failures.setdefault(token.rpartition(":")[0], run)
            elif run.failure is not None:
                notes.append(f"flaky: {token}: {run.failure.splitlines()[0]}")
            elif not run.has_fired:
                notes.append(f"never fired: {token}")
        if failed:
            heading = f"FAILED under {failed} of {len(tokens)} faults"
            return Conclusion("\n\n".join([heading, *map(_describe, failures.values())]), True)
        heading = f"passed under {len(tokens) - len(notes)} of {len(tokens)} faults"
        return Conclusion("\n  ".join([heading, *notes]))

    def _execute(self, item: pytest.Item, token: str | None) -> Run:
        run = self._run = Run(token)
        try:
            # With its parent as the next item, only the test's own fixtures are torn down.
            runtestprotocol(item, log=False, nextitem=item.parent)  # type: ignore[arg-type]
        finally:
            self._run = None
        # Discard the captured output, which pytest would add to the normal run's.
        item._report_sections.clear()
        # pytest 8.2 and later keep the instance of a test class, with the last run's attributes.
        vars(item).pop("_instance", None)
        if getattr(item, "cls", None) is not None:
            item._obj = None  # type: ignore[attr-defined]
        return run

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(
        self, fixturedef: pytest.FixtureDef[object]
    ) -> Generator[None, Result[Cluster], None]:
        outcome = yield
        if self._run is not None and fixturedef.argname == "klamm" and outcome.excinfo is None:
            self._run.cluster = outcome.get_result()
            try:
                self._run.cluster._api.post("exploration", body={"token": self._run.token})
            except KlammError as error:
                self._run.cluster, self._run.error = None, str(error)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(
        self, call: pytest.CallInfo[None]
    ) -> Generator[None, Result[pytest.TestReport], None]:
        outcome = yield
        if outcome.excinfo is not None:
            return
        report = outcome.get_result()
        if self._run is not None:
            self._observe(self._run, call, report)
        elif self._conclusion is not None and report.when == "call" and report.passed:
            if self._conclusion.is_failure:
                report.outcome, report.longrepr = "failed", self._conclusion.text
            else:
                report.sections.append((SECTION, self._conclusion.text))

    def _observe(self, run: Run, call: pytest.CallInfo[None], report: pytest.TestReport) -> None:
        run.is_skipped |= report.skipped
        if report.failed and run.failure is None:
            run.failure = call.excinfo.exconly() if call.excinfo else report.longreprtext
        if run.cluster is not None and report.when != "teardown":
            try:
                run.state = run.cluster._api.get("exploration", **self._query)
            except KlammError as error:
                run.error = str(error)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        # Sections also reach the main process of pytest-xdist.
        self._summary += [
            f"{report.nodeid} {text}" for name, text in report.sections if name == SECTION
        ]

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self._summary:
            terminalreporter.section(SECTION)
            terminalreporter.write_line("\n".join(self._summary))


def _describe(run: Run) -> str:
    snippet = f'In a test: klamm.replay_fault("{run.token}")'
    return "\n".join([*run.state["fired"], f"Then the test failed: {run.failure}", snippet])
