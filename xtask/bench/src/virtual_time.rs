//! Compares the same work in real and in virtual time.

use std::fmt::Write as _;
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use klamm_tests::process::Running;
use klamm_tests::{clients, packages, wait_until, workspace};

use crate::memory;

const DEADLINE: Duration = Duration::from_hours(1);
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
/// The guide whose service is explored.
const GUIDE: &str = "docs/guides/explore-service.md";
/// Tests that never wait.
const CPU_TESTS: &str = "import hashlib, json, pytest

@pytest.mark.parametrize('n', range(3000))
def test_hash(n):
    assert hashlib.sha256(json.dumps([{'n': n + i} for i in range(3000)]).encode()).digest()
";

struct Work {
    name: &'static str,
    /// The arguments of `klamm` in real time, and in virtual time.
    arguments: [Vec<String>; 2],
    exit_code: i32,
}

struct Measurement {
    seconds: f64,
    /// The largest memory of any supervisor.
    supervisor_kib: u64,
}

fn works(python: &Path) -> Result<Vec<Work>> {
    let words = |line: &str| Vec::from_iter(line.split_whitespace().map(str::to_owned));
    let explore = |name, options: &str| {
        let mut arguments =
            words("explore --topic in:2:3 --topic out:2:3 --records in=orders.jsonl --service");
        arguments.push(format!("'{}' relay.py", python.display()));
        arguments.extend(words(options));
        Work {
            name,
            arguments: [[arguments.clone(), words("--real-time")].concat(), arguments],
            exit_code: 1,
        }
    };
    let run =
        |options: &str| [words(options), vec![python.display().to_string()], words("-m pytest -q")].concat();
    let port = TcpListener::bind("127.0.0.1:0")?.local_addr()?.port();
    Ok(vec![
        explore("The quickstart's service, with the default faults", ""),
        explore("Its lasting faults, at six minutes each", "--faults lasting --fault-duration 6m"),
        explore("Its default faults with a fixed port, one at a time", &format!("--port {port}")),
        Work {
            name: "3,000 pytest tests that only use the CPU",
            arguments: [run("run --"), run("run --virtual-time --")],
            exit_code: 0,
        },
    ])
}

/// Returns Markdown tables with one run of each work on each clock, and the cost of an idle hour.
pub(crate) fn measure(klamm: &Path) -> Result<String> {
    let dir = tempfile::tempdir()?;
    let guide = fs::read_to_string(workspace::root().join(GUIDE))?;
    let relay = guide.split("```python\n").nth(1).and_then(|rest| rest.split("```").next());
    fs::write(dir.path().join("relay.py"), relay.with_context(|| format!("{GUIDE} has no Python code"))?)?;
    fs::write(dir.path().join("test_cpu.py"), CPU_TESTS)?;
    fs::write(
        dir.path().join("orders.jsonl"),
        String::from_iter((1..=12).map(|n| format!("{{\"order\": {n}}}\n"))),
    )?;

    let mut table =
        "| Work | Real time | Virtual time | Ratio | Supervisor's memory |\n|---|--:|--:|--:|--:|\n"
            .to_owned();
    for work in works(&packages::python()?.join("bin/python"))? {
        eprintln!("{}", work.name);
        let real = run(klamm, dir.path(), &work.arguments[0], work.exit_code)?.seconds;
        let Measurement { seconds, supervisor_kib } =
            run(klamm, dir.path(), &work.arguments[1], work.exit_code)?;
        let (ratio, mib) = (seconds / real, supervisor_kib.div_ceil(1024));
        writeln!(table, "| {} | {real:.1} s | {seconds:.1} s | {ratio:.3} | {mib} MiB |", work.name)?;
    }
    table.push_str(
        "\n| One virtual hour with an idle consumer | CPU time | Of that, the supervisor |\n|---|--:|--:|\n",
    );
    for (client, program) in [("confluent-kafka", "idle_consumer.py"), ("java", "IdleConsumer")] {
        let IdleCost { total, supervisor } =
            idle_cost(klamm, &clients::extra_command(client, program, "3600")?)?;
        writeln!(table, "| {client} | {total:.1} s | {supervisor:.1} s |")?;
    }
    Ok(table)
}

/// CPU times in seconds.
struct IdleCost {
    total: f64,
    supervisor: f64,
}

/// Runs a consumer on three brokers in virtual time.
fn idle_cost(klamm: &Path, consumer: &Command) -> Result<IdleCost> {
    /// Runs its arguments, and prints the CPU time of the supervisor, the cluster and the consumer.
    const SCRIPT: &str = r#""$@" >&2 || exit
        for id in $(awk '/^TracerPid/ { print $2 }' /proc/$$/status) $PPID $$; do
            awk -v hz=$(getconf CLK_TCK) '{ print ($14 + $15 + $16 + $17) / hz }' /proc/$id/stat
        done"#;
    let mut command = Command::new(klamm);
    command.args(["run", "--virtual-time", "--topic=idle:3:3", "--", "sh", "-c", SCRIPT, "sh"]);
    command.envs(consumer.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let output = command.arg(consumer.get_program()).args(consumer.get_args()).output()?;
    ensure!(output.status.success(), "the consumer failed: {}", String::from_utf8_lossy(&output.stderr));
    let times = String::from_utf8(output.stdout)?.lines().map(str::parse).collect::<Result<Vec<f64>, _>>()?;
    Ok(IdleCost { total: times.iter().sum(), supervisor: *times.first().context("no CPU time was printed")? })
}

fn run(klamm: &Path, dir: &Path, arguments: &[String], exit_code: i32) -> Result<Measurement> {
    let mut command = Command::new(klamm);
    command.args(arguments).current_dir(dir);
    let started = Instant::now();
    let mut running = Running::start("bench-virtual-time", command, &workspace::cache().join("logs"))?;
    let (mut supervisor_kib, mut sampled) = (0, started);
    let status = wait_until(DEADLINE, || {
        if sampled.elapsed() >= SAMPLE_INTERVAL {
            supervisor_kib = supervisor_kib.max(largest_supervisor(running.pid()));
            sampled = Instant::now();
        }
        running.try_wait().transpose()
    });
    let status = status.context("it timed out")??;
    ensure!(
        status.code() == Some(exit_code),
        "klamm {}: {status}\n{}",
        arguments.join(" "),
        running.stderr()
    );
    Ok(Measurement { seconds: started.elapsed().as_secs_f64(), supervisor_kib })
}

/// Returns the most resident memory of a supervisor among a process and its descendants, in KiB.
fn largest_supervisor(process: u32) -> u64 {
    let read = |file: &Path| fs::read_to_string(file).unwrap_or_default();
    if read(Path::new(&format!("/proc/{process}/comm"))).trim() == "virtual-time" {
        return memory::resident_kib(process).unwrap_or(0);
    }
    let mut largest = 0;
    for thread in fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten() {
        for child in read(&thread.path().join("children")).split_whitespace() {
            largest = largest.max(child.parse().map_or(0, largest_supervisor));
        }
    }
    largest
}
