"""Links faults to the test that injected them."""

from __future__ import annotations


class RunningTest:
    """A pytest test, as the owner of the faults that it injects."""

    #: The test that is running, unless a fixture that outlives it is being set up.
    current: RunningTest | None = None

    def __init__(self) -> None:
        #: Whether the latest report of the test is a pass.
        self.has_passed = True
        #: Whether the test has ended with a skip or a failure, so that its faults need not fire.
        self.was_interrupted = False
