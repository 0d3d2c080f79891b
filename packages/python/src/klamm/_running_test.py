"""The pytest test that is running, with its faults and its scopes on shared clusters."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import TYPE_CHECKING

from klamm._errors import ClusterDeadError

if TYPE_CHECKING:
    from klamm._cluster import Cluster
    from klamm._scopes import Scope

__tracebackhide__ = True


class RunningTest:
    """A pytest test, as the owner of the faults that it injects and the records that it writes."""

    #: The test that is running, unless a fixture that outlives it is being set up.
    current: RunningTest | None = None

    def __init__(self, name: str) -> None:
        self._name = name
        #: Whether the latest report of the test is a pass.
        self.has_passed = True
        #: Whether the test has ended with a skip or a failure, so that its faults need not fire.
        self.was_interrupted = False
        #: Whether the setup of its own fixtures has begun, and their teardown has not.
        self.is_active = False
        #: Whether the teardown has begun.
        self.has_ended = False
        self._scopes: dict[Cluster, Scope] = {}

    def begin_on(self, cluster: Cluster) -> None:
        """Begins the test on a shared cluster, unless it is running there or is not active."""
        scope = self._scopes.get(cluster)
        if not self.is_active or (scope and cluster._scopes.is_running(scope)):
            return
        # A cluster that has died fails only the tests that use it.
        with contextlib.suppress(ClusterDeadError):
            resumed = scope.id if scope else None
            self._scopes[cluster] = cluster._scopes.begin(self._name, None, resumed)

    def has_called(self, cluster: Cluster) -> bool:
        """Returns whether a shared cluster has received a call since the test began on it."""
        scope = self._scopes.get(cluster)
        return scope is not None and scope.requests != cluster._api.requests

    def restore(self, cluster: Cluster) -> None:
        """Undoes the test's faults on a shared cluster, if it has begun there."""
        if cluster in self._scopes:
            cluster._api.post("restore")

    def end(self) -> None:
        """Ends the test on every shared cluster on which it has begun."""
        with contextlib.ExitStack() as ends:
            # The restore has reported a cluster that has died.
            ends.enter_context(contextlib.suppress(ClusterDeadError))
            for cluster, scope in self._scopes.items():
                ends.callback(cluster._scopes.end, scope)
            self._scopes = {}

    def forget(self, cluster: Cluster) -> None:
        """Drops the scope on a cluster that has stopped."""
        self._scopes.pop(cluster, None)

    @contextlib.contextmanager
    def suspended(self) -> Iterator[None]:
        """Leaves the test while a fixture that outlives it is set up. `begin_on` resumes it.

        The test keeps a cluster that it has changed, because leaving would heal its faults.
        """
        for cluster, scope in self._scopes.items():
            with contextlib.suppress(ClusterDeadError):
                if cluster._scopes.is_unchanged(scope):
                    cluster._scopes.end(scope)
        RunningTest.current = None
        try:
            yield
        finally:
            RunningTest.current = self
