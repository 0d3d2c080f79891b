"""Tests of `async with` and aiokafka."""

import asyncio

import pytest
from aiokafka import AIOKafkaProducer

from klamm import Cluster, ExpectationError


@pytest.mark.parametrize("security", [{}, {"secure": "sasl_ssl", "users": {"alice": "a"}}])
def test_aiokafka_connects_with_its_config(security):
    async def test():
        async with Cluster(brokers=1, topics=["t"], **security) as cluster:
            async with AIOKafkaProducer(**cluster.client_config(client="aiokafka")) as producer:
                await producer.send_and_wait("t", b"tea")
            assert [record.value_bytes for record in cluster.records("t", 0)] == [b"tea"]
        assert not cluster.started

    asyncio.run(test())


def test_async_with_checks_for_unfired_faults():
    async def test():
        async with Cluster(brokers=1) as cluster:
            cluster.on("Produce").drop()

    with pytest.raises(ExpectationError, match="never fired"):
        asyncio.run(test())
