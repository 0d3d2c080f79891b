"""Lifecycle control of brokers and controllers."""

from __future__ import annotations

from klamm._api import Api
from klamm._state import NodeState, known


class Node:
    """A broker or a controller."""

    def __init__(self, api: Api, node: int) -> None:
        self._api = api
        self.id = node

    def __repr__(self) -> str:
        return f"<klamm node {self.id}>"

    @property
    def state(self) -> NodeState:
        """The node's current state."""
        return known(NodeState, self._api.get("nodes", self.id))

    @property
    def up(self) -> bool:
        """Whether the process is running."""
        return self.state.up

    def crash(self) -> None:
        """Kills the process. Written data survives, even if it was not flushed."""
        self._do("crash")

    def power_loss(self) -> None:
        """Simulates a power loss. Flushed data survives."""
        self._do("power-loss")

    def silent_power_loss(self) -> None:
        """Simulates a power loss after which nothing responds.

        Connections stay open and new ones time out, until the node is started.
        """
        self._do("silent-power-loss")

    def stop(self) -> None:
        """Shuts the node down gracefully. A broker first transfers its partition leaderships."""
        self._do("stop")

    def start(self) -> None:
        """Starts a stopped node with its previous disk and port."""
        self._do("start")

    def restart(self) -> None:
        """Restarts the node, with a graceful shutdown first if it is running."""
        self._do("restart")

    def pause(self) -> None:
        """Freezes the process, like SIGSTOP. Its connections stay open."""
        self._do("pause")

    def resume(self) -> None:
        """Resumes a paused node and delivers its pending input."""
        self._do("resume")

    def _do(self, what: str) -> None:
        self._api.post("nodes", self.id, what)
