"""Tests of findings, their assertion, and the failure output."""

import pytest

from klamm import Cluster, ExpectationError, InvalidRequestError, RefusedError

DUPLICATE = "warning[record-duplicated]: shop wrote 1 record twice to orders-0 at offsets 0 and 1"


@pytest.fixture(autouse=True)
def default_reports(monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "")
    monkeypatch.setenv("CI", "")


@pytest.mark.klamm(brokers=1, topics=["orders"])
def test_duplicate_fails_the_assertion_unless_allowed(klamm, clients):
    klamm.assert_no_findings()
    klamm.on("Produce").nth(1).close_after()
    producer = clients.producer(klamm, **{"enable.idempotence": False, "client.id": "shop"})
    clients.send(producer, "orders", "a book")
    finding, note = klamm.findings()
    assert (str(finding), note.kind) == (DUPLICATE, "no-idempotence")
    assert (finding.record, finding.offsets, finding.fault.fired) == ("value=a book", [0, 1], 1)
    with pytest.raises(ExpectationError, match="record-duplicated"):
        klamm.assert_no_findings()
    klamm.assert_no_findings(allow=["record-duplicated"])
    with pytest.raises(InvalidRequestError, match="use one of: record-lost"):
        klamm.assert_no_findings(allow="duplicates")


def test_findings_without_a_recording_are_an_error(monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "0")
    with Cluster(brokers=1) as cluster, pytest.raises(RefusedError, match="unset KLAMM_REPORT"):
        cluster.assert_no_findings()


def test_findings_of_a_shared_cluster_belong_to_one_test(pytester):
    pytester.makepyfile(
        """
        import pytest
        from confluent_kafka import Producer

        @pytest.fixture
        def checked_at_teardown(klamm_session):
            yield klamm_session
            assert klamm_session.findings()[0].kind == "record-duplicated"

        def test_first(checked_at_teardown):
            checked_at_teardown.on("Produce").nth(1).close_after()
            producer = Producer({"bootstrap.servers": checked_at_teardown.bootstrap_servers})
            producer.produce("orders", "a book")
            producer.flush(30)

        def test_second(klamm_session):
            assert klamm_session.findings() == []
        """
    )
    pytester.inline_run().assertoutcome(passed=2)


def test_failure_message_has_the_findings_of_its_own_test(pytester):
    pytester.makepyfile(
        """
        import pytest
        from confluent_kafka import Producer
        from klamm import Cluster

        @pytest.fixture(scope="module")
        def shared():
            with Cluster(brokers=1, topics=["orders"]) as cluster:
                yield cluster

        def test_first(shared):
            shared.on("Produce").nth(1).close_after()
            config = {"bootstrap.servers": shared.bootstrap_servers, "client.id": "shop"}
            producer = Producer(config)
            producer.produce("orders", "a book")
            producer.flush(30)
            assert len(shared.records("orders", 0)) == 1

        def test_second(shared):
            shared.end()
            assert False
        """
    )
    first, second = pytester.inline_run().getfailures()
    for text in (first.longreprtext, first.longrepr.reprcrash.message):
        assert DUPLICATE in text
        assert "close the connection after handling the 1st Produce request" in text
        assert "KLAMM_REPORT=1" in text
    for of_first in (DUPLICATE, "close the connection", "got 2 records"):
        assert of_first not in second.longreprtext


def test_failed_test_prints_its_seed(pytester, monkeypatch):
    monkeypatch.setenv("KLAMM_SEED", "42")
    pytester.makepyfile("def test_fails(klamm):\n    assert False")
    pytester.runpytest().stdout.fnmatch_lines(["*klamm: set KLAMM_SEED=42 to repeat*"])
