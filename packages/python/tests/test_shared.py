"""Tests of shared clusters, `reset` and `restore`."""

import pytest

from klamm import Cluster, ExpectationError, ImpossibleError, UnknownTopicOrPartitionError


def test_session_cluster_is_checked_and_restored_after_each_test(pytester, monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "1")
    monkeypatch.setenv("KLAMM_REPORT_DIR", "reports")
    pytester.makeconftest(
        """
        import pytest

        @pytest.fixture(scope="session")
        def klamm_session_options():
            return {"topics": ["t:1:3", "u"]}

        @pytest.fixture
        def service(klamm_session):
            yield klamm_session
            # The cluster is restored before the fixtures close their clients.
            assert len(klamm_session.partition("t", 0).isr) == 3
            klamm_session.produce("u", "shutdown")
        """
    )
    pytester.makepyfile(
        test_suite="""
        def test_fails(service):
            service.run("producer p\\nproduce p kept to=t-0")
            service.fail_over("t", 0)
            service.on("Produce").drop()
            service.clock.pause()
            assert False

        def test_unfired(service):
            service.on("Produce").drop()

        def test_next(service):
            service.run("producer p\\nproduce p new to=t-0")
            assert [record.value for record in service.records("t", 0)] == ["kept", "new"]
            partition = service.partition("t", 0)
            assert partition.leader == partition.replicas[0]
            assert not service.clock.paused
            assert service.wait_for_records("u", 0) == []
        """
    )
    outcome = pytester.runpytest_subprocess()
    outcome.assert_outcomes(passed=1, failed=2)
    outcome.stdout.fnmatch_lines(["*assert False*", "*it never fired*"])
    reports = sorted(file.stem for file in (pytester.path / "reports").glob("[!.]*"))
    assert reports == ["test_suite-py-test_fails", "test_suite-py-test_unfired"]


@pytest.mark.klamm(topics=["t:1:3"])
def test_reset_keeps_only_the_startup_state(klamm, clients):
    servers = klamm.bootstrap_servers
    klamm.run("producer p\nproduce p old\ncreate-topic more partitions=1\ncrash 2")
    klamm.on("Produce").drop()
    with pytest.raises(ExpectationError, match="never fired"):
        klamm.reset()
    assert klamm.bootstrap_servers == servers
    assert klamm.broker(2).up
    with pytest.raises(UnknownTopicOrPartitionError):
        klamm.topic("more")
    assert clients.send(clients.producer(klamm), "t", "new") is None
    assert [record.value for record in klamm.records("t", 0)] == ["new"]


@pytest.mark.klamm(topics=["t:1:3"])
def test_client_keeps_working_across_a_restore(klamm, clients):
    producer = clients.producer(klamm)
    assert clients.send(producer, "t", "before") is None
    klamm.fail_over("t", 0)
    klamm.restore()
    assert clients.send(producer, "t", "after") is None
    assert [record.value for record in klamm.records("t", 0)] == ["before", "after"]


def test_cluster_with_data_dir_can_be_restored_but_not_reset(tmp_path):
    with Cluster(brokers=1, data_dir=tmp_path) as cluster:
        cluster.broker(1).crash()
        with pytest.raises(ImpossibleError, match="data directory"):
            cluster.reset()
        cluster.restore()
        assert cluster.snapshot().ready
