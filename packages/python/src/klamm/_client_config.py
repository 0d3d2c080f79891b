"""Client configurations, in the format of each client library."""

from __future__ import annotations

import json
import ssl
from pathlib import Path
from typing import Any, Literal, get_args

from klamm._errors import KlammError

__tracebackhide__ = True
Client = Literal["librdkafka", "kafka-python", "aiokafka"]


def client_config(ready: dict[str, Any], user: str | None, client: Client) -> dict[str, Any]:
    """Returns a user's configuration for the cluster that printed the startup message `ready`."""
    if client not in get_args(Client):
        raise KlammError(f"unknown client {client!r}; use one of {', '.join(get_args(Client))}")
    if user is None and "client" not in ready:
        servers = ready["bootstrap"]
        if client == "librdkafka":
            return {"bootstrap.servers": servers, "security.protocol": "PLAINTEXT"}
        return {"bootstrap_servers": servers.split(","), "security_protocol": "PLAINTEXT"}
    if "client" in ready and "client_files" not in ready:
        raise KlammError(
            f"the cluster uses {ready['client']['security.protocol']} with your own settings, so "
            "klamm has no client configuration; combine bootstrap_servers with your credentials"
        )
    users: list[str] = ready.get("users", [])
    files: dict[str, str] = ready.get("client_files", {})
    name = user if user is not None else next(iter(users), None)
    if name is None or name not in files:
        there = ", ".join(users) or "none"
        raise KlammError(f"unknown user {name}; known users: {there}; see Cluster(users={{…}})")
    kind = "kafka-python" if client == "aiokafka" else client
    text = Path(f"{files[name]}-{kind}.json").read_text(encoding="utf-8")
    config: dict[str, Any] = json.loads(text)
    if client == "aiokafka" and "ssl_cafile" in config:
        # aiokafka has kafka-python's arguments, except that it takes a context instead of files.
        context = ssl.create_default_context(cafile=config.pop("ssl_cafile"))
        context.load_cert_chain(config.pop("ssl_certfile"), config.pop("ssl_keyfile"))
        config["ssl_context"] = context
    return config
