"""Generates requests from the control API's OpenAPI document and validates each response.

The only argument is the API's address. The inputs are the same in each run.
"""

import sys

import requests
import schemathesis
from hypothesis import HealthCheck, Phase, given, settings
from schemathesis import checks

CHECKS = [
    checks.not_a_server_error,
    checks.status_code_conformance,
    checks.content_type_conformance,
    checks.response_schema_conformance,
]
# These operations may block: steps and waits take as long as they specify, a large clock advance is
# slow, and a followed trace never ends. Disconnecting is valid client behavior.
TIMEOUT_S = 2
MAY_WAIT = {"steps", "injectFault", "advanceClock", "trace", "timeline", "requests", "waitUntilFired"}
MAY_WAIT |= {"waitForRecords", "waitUntilConsuming", "waitUntilCaughtUp", "pollRecords", "beginTest"}


# Thousands of partitions would only slow the test down.
MAX_PARTITIONS = 20
# The steps that set up the cluster before each operation. `NAMES` refers to what they create.
SETUP = """
producer p
produce p a b to=orders-0 acks=1
consumer c group=billing
commit c orders-0 offset=1
fault Produce nth=99 do=drop
"""
# Requests that an operation depends on. They run after `SETUP`, because clients would time out
# waiting for a paused broker.
BEFORE = {
    "exploration": ["/v1/exploration"],
    "resumeNode": ["/v1/nodes/1/pause"],
    "endRecording": ["/v1/recording"],
    "recording": ["/v1/recording", "/v1/recording/end"],
}
NAMES = {"topic": "orders", "partition": 0, "node": 1, "group": "billing", "metric": "LeaderCount", "fault": 0}
NAMES |= {"subject": "orders-value", "transactional_id": "payments", "test": 0}
# Valid queries for operations whose parameters must be consistent.
QUERIES = {"why": {"partition": "orders-0"}, "exploration": {"faults": "all"}, "findings": {}}
QUERIES |= {name: {} for name in ["topicSummaries", "groupSummaries", "partitions", "groupLag", "subjects"]}
QUERIES |= {"requests": {}, "waitUntilFired": {"times": 0}}
QUERIES |= {"waitForRecords": {"count": 2}, "waitUntilConsuming": {"topic": "orders"}, "waitUntilCaughtUp": {}}
# Valid bodies for operations whose fields have a syntax of their own.
BODIES = {"explore": {}, "replayFault": {"token": "rebalance@OffsetCommit:billing-1:billing:orders:0:2"}}
BODIES |= {"searchRecords": {"contains": "a"}, "produceRecord": {"value": "c"}, "resetOffsets": {"to": "earliest"}}
BODIES |= {"produce": {"records": [{"value": "c"}]}, "pollRecords": {"count": 2}, "clearTopics": {}}
BODIES |= {"beginTest": {"name": "a", "timeout": "1ms"}, "registerSchema": {"schema": '"string"'}}
BODIES["alterTopicConfigs"] = {"configs": {"retention.ms": "60000"}}


def check(api, operation, examples):
    """Sends up to `examples` requests; returns the numbers of successful and of sent requests."""
    name = operation.definition.raw["operationId"]
    served, sent = 0, 0
    requests.post(f"{api}/v1/reset", timeout=60).raise_for_status()
    made = requests.post(f"{api}/v1/steps", data=SETUP, timeout=60).json()
    assert made["passed"], made
    if name == "transactionCoordinator":
        # The first transactional producer creates the coordinators' topic.
        steps = "producer t transactional-id=payments\ntransaction t init"
        assert requests.post(f"{api}/v1/steps", data=steps, timeout=60).json()["passed"]
    if name in {"waitUntilConsuming", "waitUntilCaughtUp"}:
        steps = "consumer m group=billing reset=earliest\nsubscribe m orders\npoll m at-least=1\ncommit m"
        assert requests.post(f"{api}/v1/steps", data=steps, timeout=60).json()["passed"]
    if name == "subject":
        registry = requests.get(f"{api}/v1/cluster", timeout=60).json()["schema_registry"]
        schema = {"schema": '"string"'}
        requests.post(f"{registry}/subjects/orders-value/versions", json=schema, timeout=60).raise_for_status()
    for path in BEFORE.get(name, []):
        requests.post(api + path, json={}, timeout=60).raise_for_status()

    @settings(
        max_examples=examples,
        derandomize=True,
        database=None,
        deadline=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    @given(case=operation.as_strategy())
    def send(case):
        nonlocal served, sent
        sent += 1
        if case.path_parameters and sent % 2:
            case.path_parameters = {name: NAMES[name] for name in case.path_parameters}
        if name in QUERIES and sent % 2:
            case.query = QUERIES[name]
        if name in BODIES and sent % 2:
            case.body = BODIES[name]
        if name == "createTopic" and (case.body.get("partitions") or 0) > MAX_PARTITIONS:
            case.body["partitions"] = MAX_PARTITIONS
        try:
            response = case.call(timeout=TIMEOUT_S if name in MAY_WAIT else 60)
        except requests.exceptions.RequestException:
            if name not in MAY_WAIT:
                raise
            return
        case.validate_response(response, checks=CHECKS)
        served += response.status_code == 200

    send()
    return served, sent


def main():
    schema = schemathesis.openapi.from_url(f"{sys.argv[1]}/v1/openapi.json")
    count = 0
    for result in schema.get_all_operations():
        operation = result.ok()
        # Operations with a body have more inputs to explore.
        served, sent = check(sys.argv[1], operation, 25 if operation.body else 4)
        print(f"{operation.label}: {served} of {sent}")
        assert served, operation.label
        count += 1
    print(f"OK {count} requests")


main()
