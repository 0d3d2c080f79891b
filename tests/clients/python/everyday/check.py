"""Checks that klamm explains a case, and that the case's fix makes the case pass."""

import json
import os
import re
import subprocess
import sys
import tempfile

from support import CASES, PROGRAM, Unproven

CAUSE = re.compile(r"klamm: (note|warning|error|guess)\[")
FACT = re.compile(r"klamm: (topics|groups|clients): ")
MAX_LINES = 15


def run(name, options, *arguments):
    """Returns the exit code, klamm's explanation, the analysis and all output of one run."""
    klamm = os.environ["KLAMM"]
    with tempfile.TemporaryDirectory() as directory:
        command = [
            klamm,
            "run",
            *options.split(),
            "--http",
            "0",
            "--record",
            "run.rec",
            "--",
            *PROGRAM,
            name,
            *arguments,
        ]
        ended = subprocess.run(
            command,
            cwd=directory,
            capture_output=True,
            text=True,
            env=os.environ | {"KLAMM_REPORT": "1"},
        )
        findings = subprocess.run(
            [klamm, "findings", "--json", "run.rec"], cwd=directory, capture_output=True
        )
    lines = ended.stderr.splitlines()
    start = next(
        (index for index, line in enumerate(lines) if CAUSE.match(line) or FACT.match(line)),
        len(lines),
    )
    return ended.returncode, lines[start:], json.loads(findings.stdout), ended.stdout + ended.stderr


def problems_of_explanation(case, lines, analysis):
    text = "\n".join(lines)
    if len(lines) > MAX_LINES or not any(FACT.match(line) for line in lines):
        yield f"expected at most {MAX_LINES} lines, with what the test did"
    if text.count("klamm: guess[") > 1:
        yield "expected at most one guess"
    if case.kind is None:
        if any(CAUSE.match(line) for line in lines):
            yield "expected only facts"
    else:
        first = next(iter(analysis["diagnoses"]), {"kind": None})
        if first["kind"] != case.kind:
            yield f"expected {case.kind} first, got {first['kind']}"
    fixes = [line.removeprefix("klamm:   fix: ") for line in lines if " fix: " in line]
    alternatives = [alternative for fix in fixes for alternative in fix.split(", or ")]
    is_proven = case.fix is not None and not isinstance(case.fix, Unproven)
    if (case.fix in alternatives) != is_proven:
        yield f"expected {'' if is_proven else 'not '}the fix {case.fix!r}, got {fixes}"
    yield from (f"expected {keyword!r}" for keyword in case.keywords if keyword not in text)


def check(name):
    case = CASES[name]
    code, lines, analysis, output = run(name, case.options)
    problems = (
        list(problems_of_explanation(case, lines, analysis)) if code == 1 else [f"exit code {code}"]
    )
    print("\n".join(lines))
    if case.fix is not None and not problems:
        code, _, analysis, output = run(name, case.fixed_options or case.options, "--fixed")
        warnings = {
            finding["kind"] for finding in analysis["findings"] if finding["severity"] != "note"
        }
        if code != 0 or warnings - set(case.remaining):
            problems.append(f"with the fix: exit code {code}, warnings {sorted(warnings)}")
    if problems:
        print(f"{name}: {'; '.join(problems)}\n{output}", file=sys.stderr)
    return 1 if problems else 0
