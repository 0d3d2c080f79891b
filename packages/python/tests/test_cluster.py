"""Tests of the cluster API without third-party clients."""

import os
import signal
import subprocess
import sys
from datetime import timedelta

import pytest

import klamm as package
from klamm import Cluster, expected, step


def test_settings_configure_the_cluster():
    with Cluster(
        brokers=2,
        controllers=3,
        topics=["a", "b:2:1"],
        config={"min.insync.replicas": 2, "auto.create.topics.enable": False},
        kafka_version="3.6",
        racks=["x", "y"],
    ) as cluster:
        assert len(cluster.bootstrap_servers.split(",")) == 2
        assert len(cluster.topic("b").partitions) == 2
        assert cluster.metric("LeaderCount") == 3
        assert sum(cluster.metric("LeaderCount", node=node) for node in [1, 2]) == 3
        assert cluster.broker(2).state.rack == "y"
        assert cluster.controller(102).up
        cluster.create_topic("c", partitions=3, replication_factor=2, config={"retention.ms": 1000})
        assert cluster.partition("c", 2).replicas != []
        cluster.delete_topic("c")
        with pytest.raises(package.UnknownTopicOrPartitionError):
            cluster.topic("c")
        assert "b-1  leader" in str(cluster.snapshot())


def test_clock_pauses_advances_and_scales():
    with Cluster(brokers=1) as cluster:
        cluster.clock.pause()
        before, wall = cluster.clock.elapsed, cluster.clock.now
        assert cluster.clock.paused
        for by in ["1h", 60, timedelta(milliseconds=1.5)]:
            cluster.clock.advance(by)
        passed = timedelta(hours=1, seconds=60, milliseconds=1.5)
        assert cluster.clock.elapsed - before == passed
        assert cluster.clock.now - wall >= timedelta(hours=1, seconds=60)
        cluster.clock.scale(1000)
        cluster.clock.resume()
        cluster.wait_until(lambda: cluster.clock.elapsed > before + passed + timedelta(seconds=2))


def test_node_lifecycle():
    with Cluster(brokers=3, topics=["t:1:3"]) as cluster:
        broker = cluster.broker(2)
        broker.pause()
        assert broker.state.state == "paused"
        broker.resume()
        assert broker.state.state == "up"
        for act, up in [
            (broker.stop, False),
            (broker.start, True),
            (broker.restart, True),
            (broker.power_loss, False),
            (broker.start, True),
            (broker.silent_power_loss, False),
            (broker.start, True),
            (broker.crash, False),
        ]:
            act()
            assert broker.up is up, act
            # A crashed broker can register again once its previous session has expired.
            cluster.clock.advance("10s")


def test_steps_have_methods():
    with Cluster(topics=["t:1:3"]) as cluster:
        cluster.step.producer("p", acks="all")
        cluster.step.produce("p", "a b", "10s", to="t-0", offset=0)
        cluster.step.cut(1, 2, 3, as_="cable", may_not_fire=True)
        cluster.step.heal("cable")
        cluster.step.at("5s", step.produce("p", "c", to="t-0"))
        cluster.step.create_topic("u", package.placed.partition(0, replicas=[3, 1]))
        assert cluster.partition("u", 0).replicas == [3, 1]
        cluster.expect(expected.partition("t-0", log_end=3, isr=[3, 2, 1]), within=10)
        cluster.expect(
            [expected.log(1, "a b", "10s", "c", of="t-0"), expected.topic("u", partitions=1)]
        )
        assert [record.value for record in cluster.records("t", 0, from_=1, limit=1)] == ["10s"]
        cluster.step.power_loss(3, block=[package.kept.survives("t-0", below=1)])
        rows = cluster.run("start 3\nadvance 1s")
        assert [row["text"] for row in rows] == ["start 3", "advance 1s"]


def test_faults_of_steps_have_handles():
    with Cluster() as cluster:
        (cut,) = cluster.faults.inject(step.cut(1, 100))
        cluster.wait_until(lambda: cut.fired)
        assert cut.held > 0
        cluster.faults.heal()
        assert (cut.held, cut.armed) == (0, False)


def test_trace_returns_and_follows_events():
    with Cluster(topics=["t:1:3"]) as cluster:
        (elected,) = cluster.trace(kind="LeaderElected", topic="t", partition=0)
        assert elected.node == 100
        events = cluster.trace(kind="NodeStopped", after=elected.id, follow=True)
        cluster.broker(3).crash()
        assert next(events).node == 3
        events.close()


def test_failed_expectation_reports_actual_state():
    with Cluster(topics=["orders:1:3"]) as cluster:
        leader = cluster.partition("orders", 0).leader
        wrong = leader % 3 + 1
        with pytest.raises(AssertionError) as failed:
            cluster.expect(f"partition orders-0 leader={wrong}")
        assert f"expected  leader {wrong}" in str(failed.value)
        assert f"actual    leader {leader}" in str(failed.value)
        assert failed.value.steps[-1]["passed"] is False
        with pytest.raises(package.ExpectationError, match="actual    leader"):
            cluster.expect(expected.partition("orders-0", leader=wrong), within="100ms")
        with pytest.raises(package.ExpectationError, match=r"50000us\nnodes  1 up.*\norders-0"):
            cluster.wait_until(lambda: False, timeout=0.05)
        with pytest.raises(
            package.ExpectationError, match='within 10ms: topic "no" does not exist'
        ):
            cluster.wait_until(lambda: cluster.topic("no"), timeout="10ms")


def test_unfired_fault_fails_unless_optional():
    cluster = Cluster(topics=["orders"]).start()
    cluster.on("Produce").may_not_fire().drop()
    cluster.end()
    cluster.on("Produce").topic("orders").first(2).delay("1s")
    with pytest.raises(package.ExpectationError, match="never fired"):
        cluster.close()
    assert not cluster.started


def test_unfired_fault_names_the_line_that_injected_it():
    with Cluster(topics=["orders"]) as cluster:
        cluster.on("Produce").may_not_fire().drop()
        line = sys._getframe().f_lineno
        cluster.on("Produce").drop()
        cluster.run([step.disk(1, error="read")])
        cluster.run("settle\nfault JoinGroup do=drop")
        cluster.on("Produce").may_not_fire().drop()
        cluster.run([step.disk(1, error="read", may_not_fire=True)])
        with pytest.raises(package.ExpectationError) as unfired:
            cluster.end()
    lines = str(unfired.value).splitlines()
    assert lines[0] == f"fault (drop every Produce request), injected at {__file__}:{line + 1}"
    assert "may_not_fire()" in lines[1]
    assert lines[3].endswith(f"), injected at {__file__}:{line + 2}")
    # The test has written this step in scenario syntax.
    assert lines[6].endswith(f") of line 2, injected at {__file__}:{line + 3}")
    assert "may-not-fire=#true" in lines[7]


def test_errors_of_typed_calls_do_not_refer_to_scenario_text():
    with Cluster(topics=["orders"]) as cluster:
        with pytest.raises(package.InvalidStepsError, match=r"^unknown Kafka API .*`Produce`\?$"):
            cluster.on("Prodce").drop()
        with pytest.raises(package.ExpectationError, match="✗ orders-0"):
            cluster.expect(expected.partition("orders-0", leader_epoch=7))
        with pytest.raises(package.ImpossibleError, match="✗ crash the leader"):
            cluster.lose_unreplicated_records(cluster.create_topic("t", 1, 1).name, 0)


def test_a_scenarios_steps_run(tmp_path):
    file = tmp_path / "file.kdl"
    with Cluster(topics=["t"]) as cluster:
        file.write_text('"A leader dies."\ncrash 1\nadvance 10s\nexpect { broker 1 up=#false; }\n')
        cluster.scenario(file)
        file.write_text("cluster brokers=1\n")
        with pytest.raises(package.InvalidStepsError, match="klamm scenario run") as rejected:
            cluster.scenario(file)
        assert rejected.value.errors[0]["line"] == 1


def test_invalid_input_is_rejected():
    with Cluster(topics=["orders"]) as cluster:
        with pytest.raises(package.UnknownTopicOrPartitionError, match='mean "orders"') as no:
            cluster.partition("order", 0)
        assert no.value.error == "UNKNOWN_TOPIC_OR_PARTITION"
        with pytest.raises(package.TopicAlreadyExistsError):
            cluster.create_topic("orders")
        with pytest.raises(package.InvalidTopicError):
            cluster.create_topic("a b")
        with pytest.raises(package.InvalidStepsError, match="did you mean `crash`"):
            cluster.run("crsh 1")
        with pytest.raises(package.InvalidStepsError, match="did you mean `Produce`"):
            cluster.on("Prodce").drop()
        with pytest.raises(package.InvalidRequestError, match="a number with a unit"):
            cluster.clock.advance("soon")
        with pytest.raises(package.BrokerIdNotRegisteredError, match="known IDs: 1, 2, 3"):
            cluster.broker(100)
        with pytest.raises(package.GroupIdNotFoundError):
            cluster.group("nobody")
        with pytest.raises(package.MetricNotFoundError, match='did you mean "LeaderCount"'):
            cluster.metric("LeadersCount")
        assert cluster.broker(1).up


def test_failed_start_reports_the_cause(monkeypatch, tmp_path):
    with Cluster(brokers=1) as first:
        port = int(first.bootstrap_servers.rsplit(":", 1)[1])
        with pytest.raises(package.StartError, match="in use"):
            Cluster(brokers=1, port=port).start()
    with pytest.raises(package.StartError, match=r"3\.99"):
        Cluster(kafka_version="3.99").start()
    with pytest.raises(package.ClusterDeadError, match="start"):
        first.broker(1)
    monkeypatch.setenv("KLAMM", sys.executable)
    with pytest.raises(package.StartError):
        Cluster().start()
    monkeypatch.setenv("KLAMM", str(tmp_path / "nothing"))
    with pytest.raises(package.BinaryNotFoundError, match="KLAMM is set to"):
        Cluster().start()
    monkeypatch.delenv("KLAMM")
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("klamm._binary.SITE", tmp_path / "nothing")
    with pytest.raises(package.BinaryNotFoundError, match="cargo build"):
        Cluster().start()


def test_version_mismatch_warns(monkeypatch):
    monkeypatch.setattr("klamm._cluster.version", lambda _: "99.0.0")
    with pytest.warns(UserWarning, match=r"package is 99\.0\.0"), Cluster(brokers=1) as cluster:
        assert cluster.broker(1).up


def test_killed_cluster_raises_cluster_dead():
    cluster = Cluster(brokers=1).start()
    os.kill(cluster._process.ready["pid"], signal.SIGKILL)
    with pytest.raises(package.ClusterDeadError, match="exited with -9"):
        cluster.wait_until(lambda: not cluster.broker(1).up)
    cluster.abandon()


def test_a_cluster_ends_with_a_process_that_is_killed():
    program = (
        "import klamm, signal; c = klamm.Cluster(brokers=1).start(); "
        "print(c._process.ready['pid'], flush=True); signal.pause()"
    )
    process = subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE)
    pid = int(process.stdout.readline())
    process.kill()
    process.communicate()
    with Cluster(brokers=1) as other:
        other.wait_until(lambda: not is_running(pid))


def is_running(pid):
    """Returns whether a process is running. A zombie does not count."""
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return ") Z " not in stat.read()
    except FileNotFoundError:
        return False


def test_proxy_injects_faults_in_front_of_upstream():
    with (
        Cluster(brokers=2, topics=["t:1:2"]) as upstream,
        Cluster(upstream=upstream.bootstrap_servers) as cluster,
    ):
        assert cluster.partition("t", 0).leader == upstream.partition("t", 0).leader
        rejected = cluster.on("Produce").topic("t").nth(1).error("NOT_LEADER_OR_FOLLOWER")
        cluster.run("producer p retries=3\nproduce p a")
        assert rejected.fired == 1
        assert [record.value for record in upstream.records("t", 0)] == ["a"]
        with pytest.raises(package.RefusedError, match="klamm"):
            cluster.broker(1).crash()
        with pytest.raises(package.StartError, match="--brokers"):
            Cluster(upstream=upstream.bootstrap_servers, brokers=1).start()


def test_wait_until_rejects_unevaluated_results(klamm):
    async def never():
        return False

    with pytest.raises(TypeError, match="returned an awaitable"):
        klamm.wait_until(never)
    with pytest.raises(TypeError, match="returned a generator"):
        klamm.wait_until(lambda: klamm.trace(kind="NodeStopped"))


@pytest.mark.klamm(broker_ids=[11, 25], combined=True)
def test_crash_of_a_combined_node_ends_its_controller(klamm):
    klamm.run("crash 25; expect { controller 101 up=#false; }")


@pytest.mark.klamm(brokers=1, first_broker_id=0, topics=["t"])
def test_broker_zero_is_a_leader(klamm):
    assert "t-0  leader 0  " in str(klamm.partition("t", 0))
    assert klamm.broker(klamm.partition("t", 0).leader).up


@pytest.mark.klamm(brokers=1, topics=["t"])
def test_fixture_has_the_expectations_of_the_module(klamm):
    klamm.expect(klamm.expected.partition("t-0", leader=1))


def test_legacy_behavior_reaches_the_binary():
    with pytest.raises(package.StartError, match='unknown legacy behavior "els"'):
        Cluster(legacy_behavior=["els=on"]).start()


def test_wait_until_times_out_while_time_is_frozen(klamm, monkeypatch):
    checks = iter(range(100))
    with monkeypatch.context() as patch:
        patch.setattr("time.monotonic", lambda: 0.0)
        with pytest.raises(package.ExpectationError, match="not met within 20ms"):
            klamm.wait_until(lambda: next(checks) < 0, timeout="20ms")


def test_fast_mode_allows_short_heartbeat_intervals():
    with Cluster(fast=True) as cluster:
        cluster.run("alter-config group=g consumer.heartbeat.interval.ms=200 error=NONE")
