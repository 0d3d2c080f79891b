"""Closes consumers with uncommitted offsets after their in-process cluster has been dropped.

Each final commit must fail at the coordinator's connection, instead of waiting for a coordinator.
"""

import socket

from confluent_kafka import Consumer, KafkaError

import common

KINDS = {
    "eager": {},
    "cooperative": {"partition.assignment.strategy": "cooperative-sticky"},
    "static": {"group.instance.id": "one"},
    "kip-848": {"group.protocol": "consumer"},
}


def is_refused(address):
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port))).close()
    except ConnectionError:
        return True
    return False


def program(bootstrap, _unique):
    consumers, commits = {}, {}
    for kind, settings in KINDS.items():
        commits[kind] = []
        consumers[kind] = Consumer(
            {
                "bootstrap.servers": bootstrap,
                "group.id": kind,
                "auto.offset.reset": "earliest",
                "auto.commit.interval.ms": 3_600_000,
                "on_commit": lambda error, _, kind=kind: commits[kind].append(
                    error and error.code()
                ),
                **settings,
            }
        )
        consumers[kind].subscribe(["orders"])
    for kind, consumer in consumers.items():
        common.wait_for(
            f"a record for {kind}", lambda consumer=consumer: consumer.poll(0.1) is not None
        )
    print("consumed", flush=True)
    common.wait_for("the cluster to stop", lambda: all(map(is_refused, bootstrap.split(","))))
    for kind, consumer in consumers.items():
        failed = common.wait_for(
            f"an error for {kind}", lambda consumer=consumer: consumer.poll(0.1)
        )
        common.check(failed.error(), "{} got a record from a stopped cluster", kind)
        consumer.close()
        common.check(
            commits[kind] == [KafkaError.UNKNOWN], "the commits of {} got {}", kind, commits[kind]
        )
    return {"consumers": len(consumers)}


if __name__ == "__main__":
    common.main("confluent-teardown", program)
