from support import query, send_orders


def test_orders_are_added_up_by_day() -> None:
    orders = [(1, 100), (1, 200), (2, 400), (2, 800), (3, 1600)]
    send_orders(*({"day": day, "cents": cents} for day, cents in orders))

    totals = query("SELECT day, cents FROM revenue", rows=2)
    assert totals == [(1, 300), (2, 1200)], f"the totals are {totals}"
