"""The control API client."""

from __future__ import annotations

import json
import os
import selectors
from collections.abc import Callable, Iterator, Mapping
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode, urlsplit

from klamm import _source
from klamm._errors import ClusterDeadError, RefusedError, StartError
from klamm._running_test import RunningTest

__tracebackhide__ = True
TIMEOUT_VARIABLE = "KLAMM_TIMEOUT_SECONDS"
#: The requests whose duration the caller chooses. They run for as long as the cluster responds.
LONG_REQUESTS = ("/v1/steps", "/v1/steps/play", "/v1/clock/advance", "/v1/tests")
#: The ends of the paths that write and wait for records. These requests have their own timeouts.
RECORD_REQUESTS = ("/produce", "/poll", "/records/clear")


def call_timeout() -> int:
    """Returns the timeout of a call, in seconds."""
    given = os.environ.get(TIMEOUT_VARIABLE) or "60"
    if not given.isdecimal() or not 1 <= int(given) <= 86_400:
        raise StartError(
            f"{TIMEOUT_VARIABLE} is set to {given!r}; expected a whole number from 1 to 86400"
        )
    return int(given)


class Origin(NamedTuple):
    """The call that injected a fault."""

    #: The line of the test, as `FILE:LINE`.
    location: str | None
    #: Whether the test gave the step as scenario text.
    is_text: bool
    test: RunningTest | None


class Api:
    """A control API client. It is thread-safe, because each request uses its own connection."""

    def __init__(
        self, address: str, status: Callable[[], str], timeout: int, reports: bool = False
    ) -> None:
        self._reports = reports
        self.address = address
        self._host = urlsplit(address).netloc
        self._status = status
        self._timeout = timeout
        #: The origin of each fault, by its ID.
        self.fault_origins: dict[int, Origin] = {}
        #: The number of requests that may have changed the cluster, apart from its records.
        self.changes = 0
        #: The number of all requests.
        self.requests = 0

    def get(self, *path: object, **query: object) -> Any:
        """Sends a GET request."""
        return self._json("GET", path, query)

    def post(self, *path: object, body: Mapping[str, Any] | None = None) -> Any:
        """Sends a POST request."""
        return self._json("POST", path, {}, body)

    def delete(self, *path: object) -> Any:
        """Sends a DELETE request."""
        return self._json("DELETE", path, {})

    def read(
        self,
        method: str,
        *path: object,
        body: Mapping[str, Any] | None = None,
        source: str | None = None,
    ) -> bytes:
        """Sends a request and returns the raw response body. `source` is a line of the test."""
        return self._read(method, path, {}, body, source)

    def lines(self, *path: object, **query: object) -> Iterator[Any]:
        """Streams the values of a JSON Lines response."""
        connection, response = self._send("GET", path, query, None, None)
        try:
            for line in response:
                yield json.loads(line)
        except (OSError, HTTPException) as error:
            raise self._dead_error(error) from error
        finally:
            connection.close()

    def _json(
        self,
        method: str,
        path: tuple[object, ...],
        query: Mapping[str, object],
        body: Mapping[str, Any] | None = None,
    ) -> Any:
        source = _source.of_caller() if self._reports and method != "GET" else None
        return json.loads(self._read(method, path, query, body, source))

    def _read(
        self,
        method: str,
        path: tuple[object, ...],
        query: Mapping[str, object],
        body: Mapping[str, Any] | None,
        source: str | None,
    ) -> bytes:
        connection, response = self._send(method, path, query, body, source)
        try:
            return response.read()
        except (OSError, HTTPException) as error:
            raise self._dead_error(error) from error
        finally:
            connection.close()

    def _send(
        self,
        method: str,
        path: tuple[object, ...],
        query: Mapping[str, object],
        body: Mapping[str, Any] | None,
        source: str | None,
    ) -> tuple[HTTPConnection, HTTPResponse]:
        url = "/v1/" + "/".join(quote(str(part), safe="") for part in path)
        self.requests += 1
        is_about_records = method == "POST" and url.endswith(RECORD_REQUESTS)
        if method != "GET" and not is_about_records:
            self.changes += 1
        params = {name: _text(value) for name, value in query.items() if value is not None}
        if params:
            url += "?" + urlencode(params)
        connection = HTTPConnection(self._host, timeout=self._timeout)
        try:
            sent = None if body is None else json.dumps(body).encode()
            headers = {"Content-Type": "application/json"}
            if source:
                headers["Klamm-Source"] = source
            connection.request(method, url, sent, headers)
            socket = connection.sock
            if url in LONG_REQUESTS or is_about_records or "timeout" in params:
                self._await_response(connection)
            response = connection.getresponse()
            if response.status < 400:
                if query.get("follow"):
                    # The next event can take any time.
                    socket.settimeout(None)
                return connection, response
            failure = json.loads(response.read())
        except BaseException as error:
            # Closing the connection cancels the request, also after a KeyboardInterrupt.
            connection.close()
            if isinstance(error, (OSError, HTTPException)):
                raise self._dead_error(error) from error
            raise
        connection.close()
        if failure["error"] == "CLUSTER_DEAD":
            raise ClusterDeadError(f"{failure['message']}; {self._status()}")
        raise RefusedError.of(failure)

    def _await_response(self, connection: HTTPConnection) -> None:
        """Waits for a response, as long as the cluster responds to other requests."""
        with selectors.DefaultSelector() as selector:
            selector.register(connection.sock, selectors.EVENT_READ)
            while not selector.select(self._timeout):
                self.get("cluster")

    def _dead_error(self, cause: Exception) -> ClusterDeadError:
        if isinstance(cause, TimeoutError):
            return ClusterDeadError(
                f"the cluster did not respond within {self._timeout} s (set {TIMEOUT_VARIABLE} "
                f"to wait longer): {self._status()}"
            )
        return ClusterDeadError(
            f"the cluster does not respond: {self._status()}; start a new cluster"
        )


def _text(value: object) -> object:
    return str(value).lower() if isinstance(value, bool) else value
