from support import read_orders, send_orders


def test_each_order_is_shipped() -> None:
    send_orders({"order": 1}, {"order": 2}, {"order": 3})

    shipped = read_orders("shipments", until=lambda orders: len(set(orders)) == 3)
    assert set(shipped) == {1, 2, 3}, f"shipped {shipped}"
