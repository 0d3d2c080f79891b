"""Tests the list of the clients' requests, and the waits for requests and faults."""

from itertools import pairwise

import pytest

from klamm import Cluster, RefusedError

pytestmark = pytest.mark.klamm(topics=["orders:1:3", "audit:1:3"])


def test_retries_are_listed_with_their_backoff_errors_and_faults(klamm, clients):
    writes = klamm.on_client("Produce").topic("orders")
    fault = writes.first(3).error("NOT_ENOUGH_REPLICAS")
    producer = clients.producer(klamm, **{"client.id": "shop", "retry.backoff.ms": 100})
    producer.produce("orders", "a")
    fault.wait_until_fired(3)
    sent = writes.wait_for_requests(4)
    assert all(b.at_ms - a.at_ms >= 50 for a, b in pairwise(sent))
    assert [request.errors for request in sent] == [["NOT_ENOUGH_REPLICAS"]] * 3 + [[]]
    assert [len(request.faults) for request in sent] == [1, 1, 1, 0]
    first, leader = sent[0], klamm.partition("orders", 0).leader
    assert (first.client, first.broker, first.faults[0].id) == ("shop", leader, fault.id)
    assert (first.topics, first.partitions) == (["orders"], ["orders-0"])
    assert len(writes.client("shop").to(leader).partition("orders", 0).requests()) == 4
    assert writes.client("billing").requests() == []
    assert writes.to(leader % 3 + 1).requests() == []
    assert writes.topic("audit").requests() == []
    assert writes.partition("orders", 1).requests() == []


def test_each_pipelined_request_has_its_own_fault(klamm, clients):
    writes = klamm.on_client("Produce")
    held = writes.nth(1).hold()
    config = {"enable.idempotence": False, "batch.num.messages": 1, "socket.timeout.ms": 60_000}
    producer = clients.producer(klamm, **config)
    for value in "abcd":
        producer.produce("orders", value)
    writes.wait_for_requests(4)
    rejected = writes.nth(2).error("INVALID_RECORD")
    held.heal()
    assert producer.flush(30) == 0
    faults = [[fault.id for fault in request.faults] for request in writes.requests()]
    assert faults == [[held.id], [], [rejected.id], []]


def test_commits_are_listed_by_group(klamm, clients):
    assert clients.send(clients.producer(klamm), "orders", "a") is None
    consumer = clients.consumer(klamm, "orders", **{"group.id": "g", "enable.auto.commit": False})
    clients.read(consumer, 1)
    commits = klamm.on_client("OffsetCommit")
    assert commits.requests() == []
    consumer.commit(asynchronous=False)
    assert commits.group("g").requests()[0].summary == "orders-0 offset 1 (group g)"
    assert commits.group("other").requests() == []


def test_earlier_tests_and_own_calls_are_omitted(klamm, clients):
    klamm.create_topic("payments")
    assert klamm.on_client().requests() == []
    producer = clients.producer(klamm)
    for end_test in [klamm.clear_findings, klamm.restore]:
        assert clients.send(producer, "orders", "a") is None
        assert len(klamm.on_client("Produce").requests()) == 1
        end_test()
        assert klamm.on_client("Produce").requests() == []


def test_invalid_filters_are_rejected(klamm):
    fetches = klamm.on("Fetch")
    for rule, message in [
        (fetches.nth(1), "apply only to faults"),
        (fetches.skip(1).first(2), "apply only to faults"),
        (fetches.chance(0.5), "apply only to faults"),
        (fetches.from_("nodes"), "only the requests of clients"),
        (fetches.group("g"), "do not name a group"),
        (fetches.to(9), "broker 9 does not exist"),
        (klamm.on_client("Fech"), "did you mean `Fetch`"),
    ]:
        with pytest.raises(RefusedError, match=message):
            rule.requests()


def test_wait_outlasts_the_timeout_of_a_call(monkeypatch):
    monkeypatch.setenv("KLAMM_TIMEOUT_SECONDS", "2")
    with Cluster(brokers=1) as cluster, pytest.raises(RefusedError, match="the clients sent 0"):
        cluster.on_client("Produce").wait_for_requests(timeout="2500ms")


def test_list_is_an_error_without_a_recording(monkeypatch):
    monkeypatch.setenv("KLAMM_REPORT", "0")
    with Cluster(brokers=1) as cluster, pytest.raises(RefusedError, match="is unavailable"):
        cluster.on_client().requests()


def test_proxy_waits_for_a_fault_but_has_no_list(klamm, clients):
    with Cluster(upstream=klamm.bootstrap_servers) as proxy:
        fault = proxy.on_client("Produce").nth(1).error("NOT_ENOUGH_REPLICAS")
        with pytest.raises(RefusedError, match="never fired"):
            fault.wait_until_fired(timeout="20ms")
        producer = clients.producer(proxy)
        producer.produce("orders", "a")
        fault.wait_until_fired()
        assert fault.fired == 1
        assert producer.flush(30) == 0
        with pytest.raises(RefusedError, match="requires klamm's own brokers"):
            proxy.on_client().requests()
