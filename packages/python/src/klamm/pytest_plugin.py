"""The `klamm` fixture, which gives each test its own cluster, and the shared `klamm_session`.

    @pytest.mark.klamm(brokers=1, topics=["orders"])
    def test_orders(klamm): ...

A failed test prints the findings of every cluster that it uses, and writes reports.
"""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Generator, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

import klamm._explore as _explore
import klamm._report as _report
from klamm._errors import KlammError
from klamm._running_test import RunningTest

if TYPE_CHECKING:
    from pluggy import Result

    from klamm import Cluster

__tracebackhide__ = True


def pytest_addoption(parser: pytest.Parser) -> None:
    """Adds the options of fault exploration."""
    _explore.add_options(parser)


def pytest_configure(config: pytest.Config) -> None:
    """Registers the marker."""
    marker = "klamm(brokers=3, topics=[…], …): configure the cluster of the `klamm` fixture"
    config.addinivalue_line("markers", marker)
    _explore.configure(config)
    # Resolve the path now, because a test may change the working directory.
    folder = os.environ.get("KLAMM_REPORT_DIR") or "klamm-report"
    os.environ["KLAMM_REPORT_DIR"] = str(config.invocation_params.dir / folder)
    # Each pytest-xdist worker has a subdirectory of the run's temporary directory.
    if hasattr(config, "workerinput") and config.option.basetemp:
        _report.shared_reservations = Path(config.option.basetemp).parent / "klamm-reports"


@pytest.fixture
def klamm(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A cluster for this test, configured by `@pytest.mark.klamm(…)`."""
    # Only tests that use a cluster pay for the import.
    from klamm import Cluster

    given: dict[str, object] = {}
    for marker in reversed(list(request.node.iter_markers("klamm"))):
        if marker.args:
            raise pytest.UsageError("the klamm marker takes only keyword arguments")
        given |= marker.kwargs
    cluster = Cluster(**given).start()  # type: ignore[arg-type]
    try:
        yield cluster
    finally:
        # Unfired faults were already checked in `pytest_runtest_call`.
        cluster.abandon()


@pytest.fixture(scope="session")
def klamm_session_options() -> dict[str, Any]:
    """The arguments of the `klamm_session` cluster. Override this fixture in `conftest.py`."""
    return {}


@pytest.fixture(scope="session")
def klamm_session(
    request: pytest.FixtureRequest, klamm_session_options: dict[str, Any]
) -> Iterator[Cluster]:
    """A cluster for all tests. No test sees the records, findings or faults of another."""
    from klamm import Cluster

    options: dict[str, Any] = {**klamm_session_options, "shared": True}
    cluster = Cluster(**options).start()
    try:
        yield cluster
        session = request.session
        # The faults that fixtures have injected outside any test must fire in a run that passes.
        if not session.testsfailed and session.exitstatus != pytest.ExitCode.INTERRUPTED:
            cluster.close()
    finally:
        cluster.abandon()


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[object], request: pytest.FixtureRequest
) -> Generator[None, object]:
    """Runs a function-scoped fixture inside the test, and any other outside it.

    Also records which fixture started a cluster, to find the tests that use it.
    """
    before, test = set(_report.active_clusters), RunningTest.current
    if test is None:
        yield
    elif fixturedef.scope == "function":
        # pytest has set up the fixtures of wider scopes, except for those of `getfixturevalue`.
        _activate(test, request.node)
        yield
    else:
        with test.suspended():
            yield
        _begin_on_shared_clusters(test)
    for cluster in _report.active_clusters.keys() - before:
        # This fixture may have looked up the one that started the cluster.
        _report.active_clusters[cluster] = _report.active_clusters[cluster] or fixturedef.argname


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Tracks the test, and begins it after the setup if it has no function-scoped fixture."""
    test = RunningTest.current = RunningTest(item.nodeid)
    yield
    _activate(test, item)


def _activate(test: RunningTest, item: pytest.Item) -> None:
    # A fixture can also be looked up during the teardown, when the test has ended.
    if test.has_ended:
        return
    if not test.is_active:
        # Finalizers run in reverse order, so what the test's fixtures write last belongs to it too.
        item.addfinalizer(test.end)
    test.is_active = True
    _begin_on_shared_clusters(test)


def _begin_on_shared_clusters(test: RunningTest) -> None:
    for cluster in _shared_clusters():
        test.begin_on(cluster)


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Fails a test whose fault never fired. This runs after the test, unless that raised."""
    argument = getattr(item, "funcargs", {}).get("klamm")
    for cluster, fixture in list(_report.active_clusters.items()):
        is_of_test = cluster is argument or (fixture == "klamm" and fixture in _fixtures(item))
        # Nothing else checks a cluster that the test has started and left running.
        is_left_running = not fixture and _has_fault_of_current_test(cluster)
        if is_of_test or is_left_running or cluster._shared:
            cluster.end()


def _has_fault_of_current_test(cluster: Cluster) -> bool:
    return any(origin.test is RunningTest.current for origin in cluster._api.fault_origins.values())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Restores the shared clusters first, so that the test's fixtures can close their clients."""
    test = RunningTest.current
    if test is None:
        return
    test.was_interrupted = not test.has_passed
    test.is_active, test.has_ended = False, True
    for cluster in _shared_clusters():
        try:
            # A test that failed has not been checked for unfired faults, and need not be.
            test.restore(cluster)
        except KlammError as error:
            # Raising it here would skip the teardown of the fixtures. A skipped test has none, and
            # pytest rejects a finalizer for it.
            with contextlib.suppress(AssertionError):
                item.addfinalizer(functools.partial(_raise, error))
        if log := cluster._take_log():
            print(log, file=sys.stderr)


def _raise(error: Exception) -> None:
    raise error


def _shared_clusters() -> list[Cluster]:
    return [cluster for cluster in _report.active_clusters if cluster._shared]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Result[pytest.TestReport]]:
    """Adds each cluster's findings and log to a failed test's output, and writes its report."""
    outcome = yield
    if outcome.excinfo is not None:
        return
    report = outcome.get_result()
    if test := RunningTest.current:
        test.has_passed = report.passed
    if report.failed and call.excinfo is not None:
        for cluster in _clusters(item):
            message = cluster._report(item.nodeid, call.excinfo.exconly(), call.excinfo.value)
            if message and _add_to_failure(report, message):
                message = None
            if text := "\n".join(filter(None, [cluster._take_log(), message])):
                report.sections.append(("klamm", text))
    else:
        # Delete the reports of `with` blocks whose failure was expected.
        for file in _report.written:
            file.unlink(missing_ok=True)
    _report.written.clear()


def _add_to_failure(report: pytest.TestReport, text: str) -> bool:
    """Adds text to the failure itself, which IDEs and JUnit XML show without captured output."""
    add_section = getattr(report.longrepr, "addsection", None)
    crash = getattr(report.longrepr, "reprcrash", None)
    if add_section is None or crash is None:
        return False
    add_section("klamm findings", text)
    crash.message += f"\n{text}"
    return True


def _clusters(item: pytest.Item) -> list[Cluster]:
    """Returns the running clusters that a test uses."""
    fixtures, test = _fixtures(item), RunningTest.current
    clusters = []
    for cluster, fixture in _report.active_clusters.items():
        # A test does not list a fixture that a cached fixture has looked up.
        was_called = test is not None and not test.has_ended and test.has_called(cluster)
        if not fixture or fixture in fixtures or was_called:
            clusters.append(cluster)
    return clusters


def _fixtures(item: pytest.Item) -> Sequence[str]:
    """Returns the names of a test's fixtures. Only its request has those of `getfixturevalue`."""
    return getattr(getattr(item, "_request", None) or item, "fixturenames", ())
