"""Tests of the scopes in which tests take turns on a shared cluster."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from klamm import Cluster, ExpectationError, WaitTimeoutError

CONFTEST = """
import pytest

@pytest.fixture(scope="session")
def klamm_session_options():
    return {"brokers": 1, "topics": ["t"]}

@pytest.fixture(scope="session")
def application(klamm_session):
    klamm_session.produce("t", "session")
    return klamm_session

@pytest.fixture(scope="module")
def seeded(application):
    application.produce("t", "module")
    return application

def values(cluster):
    return [record.value for record in cluster.wait_for_records("t", 0)]
"""


def run(pytester, tests):
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile(tests)
    return pytester.runpytest_subprocess()


def values(cluster):
    return [record.value for record in cluster.wait_for_records("t", 0)]


def test_wait_returns_the_records_of_fixtures_but_not_of_earlier_tests(pytester):
    tests = """
        import pytest
        from conftest import values

        @pytest.fixture
        def own(klamm_session, request):
            klamm_session.produce("t", request.node.name)

        def test_first(own, seeded):
            seeded.produce("t", "body")
            assert values(seeded) == ["session", "module", "test_first", "body"]

        def test_second(own, seeded):
            assert values(seeded) == ["session", "module", "test_second"]

        def test_without_a_fixture_of_its_own(seeded):
            assert values(seeded) == ["session", "module"]
            seeded.include_earlier_tests()
            assert len(values(seeded)) == 5

        def test_option_ends_with_its_test(seeded):
            assert values(seeded) == ["session", "module"]
        """
    run(pytester, tests).assert_outcomes(passed=4)


def test_fixtures_that_are_looked_up_stay_outside_the_test(pytester):
    tests = """
        from conftest import values

        def test_starts_the_cluster(request):
            cluster = request.getfixturevalue("application")
            cluster.produce("t", "first")
            assert values(cluster) == ["session", "first"]

        def test_sets_up_a_module_fixture(request, application):
            application.produce("t", "second")
            request.getfixturevalue("seeded")
            assert values(application) == ["session", "second", "module"]

        def test_sees_only_the_fixtures(seeded):
            assert values(seeded) == ["session", "module"]
        """
    run(pytester, tests).assert_outcomes(passed=3)


def test_failure_has_findings_if_a_cached_fixture_has_looked_up_the_cluster(pytester):
    tests = """
        import pytest

        @pytest.fixture(scope="session")
        def indirect(request):
            return request.getfixturevalue("klamm_session")

        @pytest.mark.parametrize("count", [1, 2])
        def test_fails(indirect, count):
            indirect.produce_all("t", ["a"] * count)
            assert False

        def test_without_a_cluster():
            assert False
        """
    outcome = run(pytester, tests)
    outcome.stdout.fnmatch_lines(["*t got 1 record*", "*t got 2 records*"])
    outcome.stdout.no_fnmatch_line("*t got no records*")


def test_looking_up_a_fixture_does_not_heal_the_faults_of_the_test(pytester):
    tests = """
        def test_unfired(request, application):
            fault = application.on("DeleteGroups").drop()
            request.getfixturevalue("seeded")
            assert fault.armed
        """
    outcome = run(pytester, tests)
    outcome.assert_outcomes(failed=1)
    outcome.stdout.fnmatch_lines(["*it never fired*"])


def test_cluster_that_a_test_starts_has_a_scope(pytester):
    tests = """
        import functools
        import pytest
        from conftest import values
        from klamm import Cluster

        @functools.cache
        def cluster():
            return Cluster(brokers=1, topics=["t"], shared=True).start()

        @pytest.mark.parametrize("value", ["first", "second"])
        def test_sees_its_own_record(value):
            cluster().produce("t", value)
            assert values(cluster()) == [value]
        """
    run(pytester, tests).assert_outcomes(passed=2)


def test_fault_of_a_fixture_outlives_the_tests_and_is_checked_at_the_end(pytester):
    tests = """
        import pytest

        @pytest.fixture(scope="session")
        def fault(klamm_session):
            return klamm_session.on("DeleteGroups").drop()

        @pytest.mark.parametrize("run", [1, 2])
        def test_has_the_fault(fault, run):
            assert fault.armed
        """
    outcome = run(pytester, tests)
    outcome.assert_outcomes(passed=2, errors=1)
    outcome.stdout.fnmatch_lines(["*it never fired*"])


def test_blocks_inside_a_pytest_test_are_inner_tests(pytester):
    tests = """
        import unittest
        from concurrent.futures import ThreadPoolExecutor
        from conftest import values
        from klamm import Cluster

        def test_threads(klamm_session):
            def inner(name):
                with klamm_session.for_test(name):
                    klamm_session.produce("t", name)
                    return values(klamm_session)

            with ThreadPoolExecutor() as pool:
                assert list(pool.map(inner, "ab")) == [["a"], ["b"]]

        class Orders(unittest.TestCase):
            @classmethod
            def setUpClass(cls):
                cls.cluster = cls.enterClassContext(Cluster(brokers=1, topics=["t"], shared=True))
                cls.cluster.produce("t", "class")

            def test_first(self):
                with self.cluster.for_test(self.id()):
                    self.cluster.produce("t", "own")
                    assert values(self.cluster) == ["class", "own"]

            test_second = test_first
        """
    run(pytester, tests).assert_outcomes(passed=3)


@pytest.fixture
def cluster():
    with Cluster(topics=["t:1:3"]) as cluster:
        yield cluster


def test_parallel_tests_do_not_see_each_others_outage_records_or_faults(cluster):
    has_outage, is_bystander_started = threading.Event(), threading.Event()

    def outage():
        with cluster.for_test("outage"):
            cluster.produce("t", "outage")
            for broker in (1, 2, 3):
                cluster.broker(broker).crash()
            has_outage.set()
            assert is_bystander_started.wait(30)
            with pytest.raises(WaitTimeoutError):
                cluster.wait_for_records("t", 2, "200ms")
            assert not cluster.broker(1).up

    def unfired():
        with cluster.for_test("unfired"):
            cluster.on("DeleteGroups").drop()

    def bystander():
        assert has_outage.wait(30)
        is_bystander_started.set()
        with cluster.for_test("bystander"):
            assert len(cluster.partition("t", 0).isr) == 3
            cluster.produce("t", "bystander")
            assert values(cluster) == ["bystander"]

    with ThreadPoolExecutor(3) as pool:
        results = [pool.submit(test) for test in (outage, unfired, bystander)]
    results[0].result()
    results[2].result()
    with pytest.raises(ExpectationError, match="never fired"):
        results[1].result()


def test_inner_test_keeps_the_records_and_faults_of_the_outer_test(cluster):
    with cluster.for_test("outer"):
        cluster.produce("t", "outer")
        of_outer = cluster.on("Produce").delay("1ms")
        with cluster.for_test("inner"):
            of_inner = cluster.on("DeleteGroups").may_not_fire().drop()
            assert values(cluster) == ["outer"]
        assert (of_outer.armed, of_inner.armed) == (True, False)
        cluster.run("producer p\nproduce p later")


def test_failed_block_prints_its_account_and_passes_the_turn_on(cluster, capsys):
    def fail():
        with cluster.for_test("fails"):
            cluster.broker(1).crash()
            cluster.on("DeleteGroups").drop()
            raise ValueError("on purpose")

    with ThreadPoolExecutor() as pool, pytest.raises(ValueError, match="on purpose"):
        pool.submit(fail).result()
    assert "klamm: " in capsys.readouterr().err
    with cluster.for_test("next"):
        assert cluster.broker(1).up


def test_wait_for_a_turn_outlasts_the_timeout_of_a_call(monkeypatch):
    monkeypatch.setenv("KLAMM_TIMEOUT_SECONDS", "2")
    with Cluster(brokers=1, topics=["t"]) as cluster, ThreadPoolExecutor() as pool:

        def second():
            with cluster.for_test("second"):
                return values(cluster)

        with cluster.for_test("first"):
            waiting = pool.submit(second)
            cluster.produce("t", "first")
            with pytest.raises(WaitTimeoutError):
                cluster.wait_for_records("t", 2, "2500ms")
        assert waiting.result() == []


def test_fixture_can_reset_the_cluster_inside_the_scope(pytester):
    tests = """
        import pytest
        from conftest import values

        @pytest.fixture
        def kafka(klamm_session):
            klamm_session.reset()
            return klamm_session

        @pytest.mark.parametrize("value", ["first", "second"])
        def test_starts_without_data(kafka, value):
            assert kafka.produce("t", value).offset == 0
            assert values(kafka) == [value]
        """
    run(pytester, tests).assert_outcomes(passed=2)


def test_fault_behind_a_proxy_is_checked_and_healed_by_its_test(cluster):
    with Cluster(upstream=cluster.bootstrap_servers) as proxy:
        with pytest.raises(ExpectationError, match="never fired"), proxy.for_test("unfired"):
            fault = proxy.on("DeleteGroups").drop()
        with proxy.for_test("next"):
            assert not fault.armed
