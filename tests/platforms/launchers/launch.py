"""Starts and stops a cluster with the Python package."""

from klamm import Cluster

with Cluster(topics=["orders:1:3"], data_dir="data") as cluster:
    cluster.fail_over("orders", 0)
