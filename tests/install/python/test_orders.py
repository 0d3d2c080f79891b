"""The first test that a new user writes after installing klamm."""

import pytest


@pytest.mark.klamm(topics=["orders:6:3"])
def test_orders_survive_the_loss_of_a_leader(klamm):
    leader = klamm.partition("orders", 0).leader
    klamm.broker(leader).crash()
    klamm.clock.advance("12s")
    klamm.expect("partition orders-0 leader-epoch=1", within="10s")
    assert klamm.partition("orders", 0).leader != leader
