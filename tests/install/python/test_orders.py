"""The first test that a new user writes after installing klamm."""

import pytest


@pytest.mark.klamm(topics=["orders:6:3"])
def test_orders_survive_the_loss_of_a_leader(klamm):
    leader = klamm.partition("orders", 0).leader
    assert klamm.fail_over("orders", 0) != leader
