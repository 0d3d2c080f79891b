from support import read_orders, send_orders


def test_each_order_is_invoiced_once() -> None:
    send_orders({"order": 1}, {"order": 2}, {"order": 3})

    invoiced = read_orders("invoices", until=lambda orders: len(orders) >= 3)
    assert invoiced == [1, 2, 3], f"invoiced {invoiced}"
