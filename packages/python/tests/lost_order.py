"""A test that must fail: `tests/it/packages/reports.rs` opens its report."""

import pytest


@pytest.mark.klamm(topics=["orders:1:3"], config={"delegation.token.secret.key": "Zq7marker4Xw"})
def test_the_cake(klamm, clients):
    assert clients.send(clients.producer(klamm), "orders", "tea") is None
    klamm.clock.advance("1ms")
    assert [record.value for record in klamm.records("orders", 0)] == ["tea", "<b>cake</b>"]
