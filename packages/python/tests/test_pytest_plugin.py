"""Tests of the fixture, its marker and its failure output."""


def test_each_test_has_its_cluster(pytester):
    pytester.makepyfile(
        """
        import pytest

        pytestmark = pytest.mark.klamm(brokers=1, topics=["t"])

        @pytest.mark.parametrize("run", [1, 2, 3])
        def test_topics(klamm, run):
            klamm.create_topic("new")
            assert klamm.broker(1).up

        @pytest.mark.klamm(brokers=2)
        def test_the_nearest_marker_wins(klamm):
            assert klamm.broker(2).up
            assert klamm.topic("t")

        def test_that_closes_it(klamm):
            klamm.close()
        """
    )
    outcome = pytester.runpytest_subprocess("-n2", "--strict-markers")
    outcome.assert_outcomes(passed=5)


def test_failures_are_failures_of_the_test(pytester, monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "0")
    pytester.makepyfile(
        """
        import pytest

        def test_fault(klamm):
            klamm.on("Produce").drop_response()

        @pytest.mark.klamm(topics=["t"])
        def test_expectation(klamm):
            klamm.on("Produce").drop_response()
            klamm.expect("topic t partitions=7")
        """
    )
    outcome = pytester.runpytest_inprocess()
    outcome.assert_outcomes(failed=2)
    # The traceback shows only the test's own line.
    outcome.stdout.no_fnmatch_line("*def run(*")
    outcome.stdout.fnmatch_lines(["*it never fired*", "*expected  partitions 7*"])
    outcome.stdout.no_fnmatch_line("nodes  1 up*")


def test_invalid_marker_is_an_error(pytester):
    pytester.makepyfile(
        """
        import pytest

        @pytest.mark.klamm(brokrs=1)
        def test_name(klamm): ...

        @pytest.mark.klamm(1)
        def test_number(klamm): ...
        """
    )
    outcome = pytester.runpytest_inprocess()
    outcome.assert_outcomes(errors=2)
    outcome.stdout.fnmatch_lines(["*brokrs*", "*the klamm marker takes only keyword arguments*"])


def test_fixture_that_is_looked_up_is_checked_and_reported(pytester, monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "1")
    monkeypatch.setenv("KLAMM_REPORT_DIR", "reports")
    pytester.makepyfile(
        """
        import pytest

        @pytest.fixture
        def shop(request):
            return request.getfixturevalue("klamm")

        @pytest.mark.parametrize("name", ["klamm", "shop", "klamm_session"])
        def test_unfired(request, name):
            request.getfixturevalue(name).on("Produce").drop()

        def test_own_error(request):
            request.getfixturevalue("klamm").on("Produce").drop()
            raise ValueError("on purpose")
        """
    )
    outcome = pytester.runpytest_subprocess()
    outcome.assert_outcomes(failed=4)
    outcome.stdout.fnmatch_lines([*["*it never fired*"] * 3, "E*on purpose", "*no-client*"])
    assert len(list(pytester.path.glob("reports/test_*"))) == 4


def test_fault_must_fire_only_in_a_test_that_passes(pytester, monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "0")
    pytester.makepyfile(
        """
        import contextlib
        import pytest
        from klamm import Cluster

        @pytest.fixture
        def own():
            with Cluster(brokers=1) as cluster:
                yield cluster

        @pytest.fixture(scope="module")
        def of_module():
            with Cluster(brokers=1) as cluster:
                yield cluster

        @pytest.mark.parametrize("end", [pytest.skip, pytest.xfail, pytest.fail])
        @pytest.mark.parametrize("name", ["klamm", "klamm_session", "own", "of_module"])
        def test_interrupted(request, name, end):
            request.getfixturevalue(name).on("Produce").drop()
            end("on purpose")

        def test_skipped_before_close():
            with contextlib.closing(Cluster(brokers=1).start()) as cluster:
                cluster.on("Produce").drop()
                pytest.skip("on purpose")

        def test_passes_with_own_fixture(own):
            own.on("Produce").drop()

        def test_never_closes():
            Cluster(brokers=1).start().on("Produce").drop()
        """
    )
    outcome = pytester.runpytest_subprocess()
    outcome.assert_outcomes(skipped=5, xfailed=4, failed=5, passed=1, errors=1)
    outcome.stdout.fnmatch_lines(["FAILED *test_never_closes*", "ERROR *with_own_fixture*"])
