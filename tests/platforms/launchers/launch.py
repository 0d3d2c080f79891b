"""Starts and stops a cluster with the Python package."""

import os
import time

from klamm import Cluster

seconds = int(os.environ.get("SLEEP_SECONDS", "0"))
with Cluster(topics=["orders:1:3"], data_dir="data") as cluster:
    cluster.fail_over("orders", 0)
    time.sleep(seconds)
    assert cluster.clock.elapsed.total_seconds() >= seconds
