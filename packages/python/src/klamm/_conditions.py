"""Checks the results of a test's conditions."""

from __future__ import annotations

import inspect

__tracebackhide__ = True


def evaluated[T](result: T, wait: str) -> T:
    """Returns a condition's result, and rejects one that is truthy before it has been evaluated.

    `wait` is the name of the method that called the condition.
    """
    if isinstance(result, bool):
        return result
    if inspect.isawaitable(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(
            f"the condition returned an awaitable, which {wait} cannot await; pass a "
            "synchronous function, and in an async test use "
            f"`await asyncio.to_thread(cluster.{wait}, …)`"
        )
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(
            "the condition returned a generator, which is always truthy; wrap it in list() or any()"
        )
    return result
