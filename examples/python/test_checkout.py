import json

import pytest
from klamm import Cluster

from checkout import Checkout


@pytest.mark.klamm(topics=["orders:1:3"])
def test_each_order_is_stored_once(klamm: Cluster) -> None:
    checkout = Checkout(klamm.bootstrap_servers)
    for order in [1, 2, 3]:
        checkout.place(order)

    stored = [json.loads(record.value or "")["order"] for record in klamm.records("orders", 0)]
    assert stored == [1, 2, 3], f"stored {stored}"
