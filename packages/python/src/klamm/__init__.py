"""A Kafka-compatible cluster for tests, which can crash brokers and advance the clock.

with klamm.Cluster(topics=["orders:6:3"]) as cluster:
    connect_to(cluster.bootstrap_servers)
    new_leader = cluster.fail_over("orders", 0)
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from klamm._all import *  # noqa: F403
else:

    def __getattr__(name):
        # Import lazily: pytest loads this package on every run, even if no test uses a cluster.
        if name.startswith("_") and name != "__all__":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from klamm import _all

        return getattr(_all, name)

    def __dir__():
        from klamm import _all

        return _all.__all__
