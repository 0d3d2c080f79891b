"""Registers a schema through the Schema Registry's REST API."""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping
from http.client import HTTPConnection, HTTPException
from typing import Any, Literal
from urllib.parse import quote, urlsplit

from klamm._api import call_timeout
from klamm._errors import SchemaRegistryError

__tracebackhide__ = True
type SchemaType = Literal["AVRO", "PROTOBUF", "JSON"]


def register(
    url: str,
    credentials: str | None,
    subject: str,
    schema: str | Mapping[str, Any],
    schema_type: SchemaType,
) -> int:
    """Registers a schema and returns its id. `credentials` is `USER:PASSWORD`."""
    text = schema if isinstance(schema, str) else json.dumps(dict(schema))
    body = json.dumps({"schema": text, "schemaType": schema_type})
    headers = {"Content-Type": "application/vnd.schemaregistry.v1+json"}
    if credentials is not None:
        headers["Authorization"] = f"Basic {base64.b64encode(credentials.encode()).decode()}"
    failure = f"cannot register the schema under the subject {subject}"
    connection = HTTPConnection(urlsplit(url).netloc, timeout=call_timeout())
    try:
        connection.request("POST", f"/subjects/{quote(subject, safe='')}/versions", body, headers)
        response = connection.getresponse()
        result = json.loads(response.read())
    except (OSError, HTTPException, ValueError) as error:
        message = f"{failure}: no valid response from the Schema Registry at {url}: {error}"
        raise SchemaRegistryError(message) from error
    finally:
        connection.close()
    if response.status >= 400:
        raise SchemaRegistryError(f"{failure}: {result['message']} (status {response.status})")
    return int(result["id"])
