"""Checks that exploration catches each bug and prints its fix, and passes each correct service.

Usage: python check.py [GROUP | GROUP/SERVICE | GROUP/BUG ...]

A group is a language, or `service` for the services without a test.
"""

import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

EXAMPLES = Path(__file__).resolve().parent
# For each bug, its service and the fault that must expose it.
BUGS = {
    "python/double-charge": ("billing", "rebalance"),
    "python/commits-before-processing": ("billing", "crash-after"),
    "python/commits-past-unfinished-work": ("billing", "crash-after"),
    "python/stops-after-failed-commit": ("billing", "rebalance"),
    "python/resets-to-latest": ("billing", "crash-before"),
    "python/loops-on-poison-record": ("billing", "undecodable-record"),
    "python/fails-on-tombstone": ("billing", "tombstone"),
    "python/no-idempotence": ("checkout", "lose-response"),
    "python/weak-acks": ("checkout", "failover"),
    "python/ignores-delivery-errors": ("checkout", "non-retriable-error"),
    "python/keeps-buffer-after-revocation": ("revenue", "rebalance"),
    "python/stores-last-offset": ("revenue", "crash-after"),
    "python/assumes-no-offset-gaps": ("revenue", "offset-gap"),
    "python/exits-without-flushing": ("shipping", "restart"),
    "python/ignores-fencing": ("invoicing", "transaction-timeout"),
    "service/stops-after-outage": ("relay", "brokers-down"),
    "service/drops-expired-writes": ("relay", "not-enough-replicas"),
    "service/commits-unsent-records": ("relay", "crash-while-writes-fail"),
    "service/misses-new-partitions": ("relay", "add-partitions"),
    "service/skips-failed-writes": ("archive", "custom"),
    "service/responds-before-delivery": ("gateway", "crash-while-writes-fail"),
    "service/hides-send-timeout": ("gateway", "long-not-enough-replicas"),
    "service/deletes-row-first": ("outbox", "crash-before"),
    "service/relay-dies-with-database": ("outbox", "dependency-down"),
    "java/stops-after-failed-commit": ("loyalty", "rebalance"),
    "java/loops-on-poison-record": ("loyalty", "undecodable-record"),
    "java/fails-on-tombstone": ("loyalty", "tombstone"),
    "java/exceeds-poll-interval": ("receipts", "rebalance"),
    "java/ignores-fencing": ("ledger", "transaction-timeout"),
    "go/no-idempotence": ("outbox", "lose-response"),
    "go/weak-acks": ("outbox", "failover"),
    "go/ignores-delivery-errors": ("outbox", "non-retriable-error"),
    "go/stops-after-failed-commit": ("inventory", "rebalance"),
    "go/assumes-no-offset-gaps": ("prices", "offset-gap"),
    "go/fails-on-tombstone": ("prices", "tombstone"),
}
# The fixes that klamm prints in the terms of a client library, instead of those in FIXES.
LIBRARY_FIXES = {
    "go/no-idempotence": "remove kgo.DisableIdempotentWrite",
    "go/weak-acks": "remove kgo.DisableIdempotentWrite, and keep the default of kgo.RequiredAcks",
}
# For each bug, the start of the fix that klamm must print. The correct service applies it.
FIXES = {
    "no-idempotence": "set enable.idempotence=true",
    "weak-acks": "set acks=all",
    "ignores-delivery-errors": "wait for the result of every send",
    "hides-send-timeout": "wait for the result of every send",
    "ignores-fencing": "close the producer, and create a new one",
    "double-charge": "make processing idempotent",
    "commits-before-processing": "commit or store the offset after the last record",
    "commits-past-unfinished-work": "commit or store the offset after the last record",
    "stores-last-offset": "commit or store the offset after the last record",
    "exits-without-flushing": "commit or store the offset after the last record",
    "stops-after-failed-commit": "continue to poll after an error",
    # The cluster cannot distinguish this from a client library that hangs.
    "stops-after-outage": None,
    "keeps-buffer-after-revocation": "discard the unfinished work of a revoked partition",
    "exceeds-poll-interval": "take less time between polls",
    "resets-to-latest": "set auto.offset.reset=earliest",
    "misses-new-partitions": "set auto.offset.reset=earliest",
    "loops-on-poison-record": "skip a record that cannot be decoded",
    "fails-on-tombstone": "handle a record whose value is null",
    "assumes-no-offset-gaps": "do not expect a record at every offset",
    "drops-expired-writes": "wait for the result of every send",
    "commits-unsent-records": "commit an offset only after the sends for its record",
    "responds-before-delivery": "accept or commit a record, or mark it as sent, only after",
    "deletes-row-first": "accept or commit a record, or mark it as sent, only after",
    "skips-failed-writes": "retry every call to the dependency",
    "relay-dies-with-database": "retry every call to the dependency",
}
# A test that fails after a kill at a commit may have missed a record, or got one twice. If the
# recording does not show which, klamm prints both causes instead of a fix.
BOTH_CAUSES = "Either the commit included a record that was not processed yet, or"
GROUPS = ["python", "service", "java", "go"]
SERVICES = sorted({f"{name.split('/')[0]}/{service}" for name, (service, _) in BUGS.items()})
# The faults that a correct Python service must survive, if not all. The relays copy records without
# decoding them, so inserted records would reach the test. Java and Go tests select their own.
RELAY_FAULTS = {
    "shipping": "default,broker-outage,storage-error,offset-gap",
    # Under broker-outage, librdkafka 2.16 blocks in send_offsets_to_transaction.
    "invoicing": "default,storage-error,offset-gap,non-retriable-error",
}
FEED_OPTIONS = ["--records=orders.jsonl", "--feed=curl -fsS -d @- 127.0.0.1:$KLAMM_PORT"]
# How each service without a test gets its input, and what else it needs.
SERVICE_OPTIONS = {
    "relay": ["--records=in=orders.jsonl"],
    # The archive's drive is a directory, which the custom fault renames.
    "archive": [
        "--records=in=orders.jsonl",
        '--setup=mkdir "$KLAMM_RUN_DIR/drive"',
        '--observe=cat "$KLAMM_RUN_DIR/drive/orders.log"',
        '--inject=cd "$KLAMM_RUN_DIR" && mv drive unmounted',
        '--heal=cd "$KLAMM_RUN_DIR" && mv unmounted drive',
        "--jobs=16",
    ],
    "gateway": FEED_OPTIONS,
    "outbox": [
        *FEED_OPTIONS,
        "--dependency=db: exec ./postgres.sh $KLAMM_PORT",
        "--ready=db: pg_isready -h 127.0.0.1 -p $KLAMM_PORT_DB",
    ],
}


class Result(NamedTuple):
    has_passed: bool
    # The tokens of the faults that broke the test.
    failures: list[str]
    output: str


def run(command: list[str], directory: str, bug: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"BUG": bug}
    return subprocess.run(
        command, cwd=EXAMPLES / directory, env=environment, capture_output=True, text=True
    )


def explore_test(service: str, bug: str, faults: str) -> Result:
    options = [f"--faults={faults}"]
    if service != "checkout":
        options += [f"--topic={topic}:1:3" for topic in ("orders", "shipments", "invoices")]
        options += ["--service", shlex.join([sys.executable, f"{service}.py"])]
    return explore([*options, "--", sys.executable, "-m", "pytest", f"test_{service}.py"], bug)


def explore_service(service: str, bug: str, faults: str) -> Result:
    options = [f"--faults={faults}", "--topic=in:2:3", "--topic=out:2:3"]
    options += SERVICE_OPTIONS[service]
    return explore([*options, "--service", shlex.join([sys.executable, f"{service}.py"])], bug)


def explore(options: list[str], bug: str) -> Result:
    ended = run([os.environ.get("KLAMM", "klamm"), "explore", "--json", *options], "python", bug)
    failures = json.loads(ended.stdout)["failures"] if ended.returncode == 1 else []
    tokens = [token for failure in failures for token in failure["tokens"]]
    return Result(ended.returncode == 0, tokens, ended.stdout + ended.stderr)


def explore_in_framework(language: str, service: str, bug: str) -> Result:
    if language == "java":
        ended = run(
            ["mvn", "-B", "-ntp", "test", f"-Dtest=example.{service.title()}Test"], ".", bug
        )
        evidence = "Tests run: 1,"
    else:
        ended = run(["go", "test", "-count=1", "-v", f"-run=^Test{service.title()}$"], "go", bug)
        evidence = "klamm: PASSED under"
    output = ended.stdout + ended.stderr
    tokens = sorted(set(re.findall(r'eplayFault\("(.+?)"\)', output)))
    return Result(ended.returncode == 0 and evidence in output, tokens, output)


def has_advice(name: str, bug: str, fault: str, output: str) -> bool:
    fix = LIBRARY_FIXES.get(name, FIXES[bug])
    if fix is None:
        return "Usual fix: " not in output
    is_ambiguous = fault == "crash-after" and BOTH_CAUSES in output
    return is_ambiguous or f"Usual fix: {fix}" in output


def check(name: str) -> bool:
    """Explores a bug or a correct service, and returns whether the result is the expected one."""
    language, subject = name.split("/")
    service, fault = BUGS.get(name, (subject, ""))
    bug = subject if fault else ""
    if language == "python":
        result = explore_test(service, bug, fault or RELAY_FAULTS.get(service, "all"))
    elif language == "service":
        result = explore_service(service, bug, fault or "default")
    else:
        result = explore_in_framework(language, service, bug)
    is_caught = any(re.match(f"{fault}[@.]", token) for token in result.failures)
    is_expected = result.has_passed
    if bug:
        is_expected = is_caught and has_advice(name, bug, fault, result.output)
    if is_expected:
        print(f"{name}: {'caught by ' + fault if bug else 'passed'}", flush=True)
    else:
        print(f"{name}: UNEXPECTED\n{result.output}", flush=True)
    return is_expected


def select(argument: str) -> list[str]:
    known = [*SERVICES, *BUGS]
    names = [name for name in known if argument in (name, name.split("/")[0])]
    if not names:
        sys.exit(f"unknown check {argument!r}; use one of: {', '.join([*GROUPS, *known])}")
    return names


if __name__ == "__main__":
    names = [name for it in sys.argv[1:] or GROUPS for name in select(it)]
    results = [check(name) for name in names]
    sys.exit(0 if all(results) else 1)
