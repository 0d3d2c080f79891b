from support import query, send_orders


def test_each_order_is_charged_once() -> None:
    send_orders({"order": 1}, {"order": 2}, {"order": 3})

    charged = [order for (order,) in query("SELECT order_id FROM charges ORDER BY 1", rows=3)]
    assert charged == [1, 2, 3], f"charged {charged}"
