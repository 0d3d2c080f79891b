"""The scopes in which tests take turns on a shared cluster."""

from __future__ import annotations

import threading
from dataclasses import dataclass

from klamm._api import Api

__tracebackhide__ = True


@dataclass(frozen=True, eq=False)
class Scope:
    """A test that has begun on a cluster."""

    id: int
    name: str
    #: The thread whose further tests are inner tests. With `None`, those of every thread are.
    thread: threading.Thread | None
    #: The value of `Api.changes` when the test began.
    changes: int
    #: The value of `Api.requests` at that time.
    requests: int


class Scopes:
    """The running tests of a cluster."""

    def __init__(self, api: Api) -> None:
        self._api = api
        self._lock = threading.Lock()
        #: The test whose turn it is, preceded by its outer tests.
        self._running: list[Scope] = []

    def begin(self, name: str, thread: threading.Thread | None, resume: int | None = None) -> Scope:
        """Waits for the test's turn. `resume` is the ID of an ended test to continue."""
        # Replace unpaired surrogates, which JSON cannot carry.
        valid_name = name.encode(errors="replace").decode()
        body = {"name": valid_name, "parent": self._parent(), "resume": resume}
        test = self._api.post("tests", body=body)
        scope = Scope(test["id"], name, thread, self._api.changes, self._api.requests)
        with self._lock:
            self._running.append(scope)
        return scope

    def end(self, scope: Scope) -> None:
        """Ends a test and its inner tests, restores the cluster, and passes the turn on."""
        with self._lock:
            if scope not in self._running:
                return
            del self._running[self._running.index(scope) :]
        self._api.post("tests", scope.id, "end")

    def is_running(self, scope: Scope) -> bool:
        """Returns whether neither the test nor an outer test has ended."""
        return scope in self._running

    def is_unchanged(self, scope: Scope) -> bool:
        """Returns whether ending the test would undo nothing, such as a fault."""
        return scope.changes == self._api.changes

    def _parent(self) -> int | None:
        with self._lock:
            for scope in reversed(self._running):
                if scope.thread in (None, threading.current_thread()):
                    return scope.id
        return None
