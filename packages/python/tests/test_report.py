"""Tests failure reports."""

import json
import os
import subprocess
import sys

import pytest

from klamm import Cluster

#: An empty HTML template for reports.
PAGE = '<title>a page</title><script type="application/json" id="start">null</script>'


@pytest.fixture(autouse=True)
def reports(monkeypatch, tmp_path):
    (tmp_path / "page").write_text(PAGE)
    monkeypatch.setenv("KLAMM_PAGE", str(tmp_path / "page"))
    monkeypatch.setenv("KLAMM_REPORT", "1")
    monkeypatch.delenv("KLAMM_REPORT_DIR", raising=False)


def start(file):
    """Returns the data embedded in a report."""
    return json.loads(file.read_text().split('id="start">')[1].partition("</script>")[0])


def test_each_failing_test_writes_a_report(pytester):
    pytester.makepyfile(
        test_orders="""
        import pytest
        from klamm import Cluster

        @pytest.fixture(scope="module")
        def address():
            with Cluster(brokers=1) as cluster:
                yield cluster.bootstrap_servers

        @pytest.fixture
        def service(klamm):
            assert False, "it does not start"

        class TestOrders:
            @pytest.mark.parametrize("what", ["tea/cake"])
            def test_of_the_fixture(self, klamm, what, monkeypatch, tmp_path):
                monkeypatch.chdir(tmp_path)
                assert what == "</script>"

        def test_of_a_fixture_of_its_own(address):
            pytest.fail("too late")

        def test_with():
            with Cluster(brokers=1) as cluster:
                cluster.on("Produce").drop()

        def test_setup(service): ...

        def test_that_passes(klamm, address):
            with pytest.raises(ValueError), Cluster(brokers=1):
                raise ValueError

        def test_without_a_cluster():
            assert False
        """
    )
    outcome = pytester.runpytest_subprocess()
    outcome.assert_outcomes(passed=1, failed=4, errors=1)
    folder = pytester.path / "klamm-report"
    said = {file.name: start(file)["said"] for file in folder.glob("[!.]*")}
    assert said == {
        "test_orders-py-TestOrders-test_of_the_fixture-tea-cake.html": message_with(
            said, "</script>"
        ),
        "test_orders-py-test_of_a_fixture_of_its_own.html": "Failed: too late",
        "test_orders-py-test_with.html": message_with(said, "never fired"),
        "test_orders-py-test_setup.html": message_with(said, "it does not start"),
    }
    command = start(folder / "test_orders-py-test_with.html")["rerun"]["command"]
    assert command == ["pytest", "test_orders.py::test_with"]
    for name in said:
        outcome.stdout.fnmatch_lines([f"*the cluster report was written to {folder / name}"])
        assert start(folder / name)["overview"]["end"]["moment"] > 0


def test_xdist_workers_keep_each_others_reports(pytester):
    pytester.makepyfile(test_orders="def test_it(klamm): assert False")
    folder = pytester.path / "klamm-report"
    folder.mkdir()
    (folder / "test_orders-py-test_it.html").write_text("from an earlier run")
    pytester.runpytest_subprocess("-n2", "--dist=each").assert_outcomes(failed=2)
    assert {file.name: start(file)["name"] for file in folder.glob("[!.]*")} == {
        "test_orders-py-test_it.html": "test_orders.py::test_it",
        "test_orders-py-test_it-2.html": "test_orders.py::test_it",
    }


def message_with(said, part):
    """Returns the only message that contains `part`."""
    (text,) = [text for text in said.values() if part in text]
    return text


def test_report_errors_are_only_logged(pytester, monkeypatch, tmp_path):
    pytester.makepyfile("def test_it(klamm): assert klamm.http == 'expected'")
    pytester.path.joinpath("file").touch()
    monkeypatch.setenv("KLAMM_REPORT_DIR", str(pytester.path / "file"))
    for page, line in [(PAGE, "*failed to write the cluster report: *file*"), ("", "*klamm view*")]:
        (tmp_path / "page").write_text(page)
        outcome = pytester.runpytest_inprocess()
        outcome.assert_outcomes(failed=1)
        outcome.stdout.fnmatch_lines(["*'expected'*", line])
        monkeypatch.setenv("KLAMM_REPORT_DIR", str(pytester.path / "others"))
    (recording,) = (pytester.path / "others").glob("[!.]*")
    assert recording.name == "test_report_errors_are_only_logged-py-test_it.klamm"
    assert recording.read_bytes().startswith(b"KLAMMREC")


def test_reports_follow_the_environment(monkeypatch, tmp_path, capsys):
    monkeypatch.setenv("KLAMM_REPORT_DIR", str(tmp_path / "reports"))
    for wish, ci, wanted in [("", "true", 1), ("0", "true", 0), ("", "", 0), ("1", "false", 1)]:
        monkeypatch.setenv("KLAMM_REPORT", wish)
        monkeypatch.setenv("CI", ci)
        with Cluster(brokers=1) as cluster:
            cluster.report("a/b", "\ud800" * 100_000)
        assert capsys.readouterr().err.count("a-b") == wanted
    assert {file.name for file in (tmp_path / "reports").glob("[!.]*")} == {
        "a-b.html",
        "a-b-2.html",
    }
    assert (tmp_path / "reports/.gitignore").read_text() == "*\n"


def test_report_is_reduced_above_the_size_limit(pytester):
    pytester.makepyfile(
        """
        from confluent_kafka import Producer

        def test_it(klamm):
            producer = Producer({"bootstrap.servers": klamm.bootstrap_servers})
            for _ in range(40):
                producer.produce("orders", bytes(900_000))
            assert producer.flush(60) == 0
            assert False, "an order is lost"
        """
    )
    outcome = pytester.runpytest_subprocess()
    outcome.stdout.fnmatch_lines(["*the cluster report was written to*"])
    (report,) = (pytester.path / "klamm-report").glob("[!.]*")
    for expected in ["an order is lost", "orders-0", "exceeded 32 MiB"]:
        assert expected in report.read_text()


def test_without_pytest_it_has_the_name_of_the_function(tmp_path):
    program = (
        "import klamm\ndef run():\n  with klamm.Cluster(brokers=1): raise ValueError('tea')\nrun()"
    )
    (tmp_path / "orders.py").write_text(program)
    env = os.environ | {"PYTEST_CURRENT_TEST": ""}
    command = [sys.executable, "-c", "import orders"]
    run = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)
    assert run.stderr.endswith("ValueError: tea\n")
    assert start(tmp_path / "klamm-report/orders-run.html")["said"] == "ValueError: tea"
