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
            klamm.on("Produce").drop_answer()

        @pytest.mark.klamm(topics=["t"])
        def test_expectation(klamm):
            klamm.on("Produce").drop_answer()
            klamm.expect("topic t partitions=7")
        """
    )
    outcome = pytester.runpytest_inprocess()
    outcome.assert_outcomes(failed=2)
    # The traceback shows only the test's own line.
    outcome.stdout.no_fnmatch_line("*def run(*")
    outcome.stdout.fnmatch_lines(["*it never fired*", "*expected  partitions 7*", "t-0  leader*"])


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
