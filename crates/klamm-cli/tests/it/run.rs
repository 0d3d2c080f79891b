//! Tests of `klamm run`. The commands are shell scripts that use the klamm CLI as their client.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use tempfile::TempDir;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// Shell functions that write and read the topic `t`.
const CLIENTS: &str = r#"
produce() { "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t >/dev/null; }
consume() { "$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t --from-beginning -e --raw; }
"#;

/// The options for real and for virtual time, in which a command must behave the same.
const CLOCKS: [&[&str]; 2] = [&[], &["--virtual-time"]];

/// A running process with piped streams, in its own working directory.
struct Run {
    child: Child,
    stdout: BufReader<ChildStdout>,
    dir: TempDir,
}

/// The exit code and the remaining output of a [`Run`].
struct Finished {
    code: Option<i32>,
    stdout: String,
    stderr: String,
    dir: TempDir,
}

impl Run {
    /// Runs a shell script with a cluster that has the topic `t`.
    fn script(options: &[&str], script: &str) -> Self {
        Self::spawn(&mut script_command(options, script))
    }

    fn spawn(command: &mut Command) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let template = r#"<script type="application/json" id="start">null</script>"#;
        fs::write(dir.path().join("studio.html"), template).unwrap();
        command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_PAGE", "studio.html");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        Self { stdout: BufReader::new(child.stdout.take().unwrap()), child, dir }
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        assert!(self.stdout.read_line(&mut line).unwrap() > 0, "the output ended");
        line.trim_end().to_owned()
    }

    fn input(&mut self, text: &str) {
        self.child.stdin.as_mut().unwrap().write_all(text.as_bytes()).unwrap();
    }

    fn signal(&self, name: &str) {
        assert!(
            Command::new("kill").args(["-s", name, &self.child.id().to_string()]).status().unwrap().success()
        );
    }

    /// Waits until every process that shares stdout has exited.
    fn finish(mut self) -> Finished {
        let mut stdout = String::new();
        self.stdout.read_to_string(&mut stdout).unwrap();
        let output = self.child.wait_with_output().unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        Finished { code: output.status.code(), stdout, stderr, dir: self.dir }
    }
}

fn klamm_run(options: &[&str]) -> Command {
    let mut command = Command::new(KLAMM);
    command.env_remove("KLAMM_REPORT").env_remove("KLAMM_REPORT_DIR");
    command.args(["run", "--brokers", "1", "--topic", "t:1:1"]).args(options);
    command
}

fn script_command(options: &[&str], script: &str) -> Command {
    let mut command = klamm_run(options);
    command.args(["--", "sh", "-c", &format!("{CLIENTS}{script}")]);
    command
}

fn contains(file: &Path, text: &str) -> bool {
    fs::read(file).unwrap().windows(text.len()).any(|bytes| bytes == text.as_bytes())
}

#[test]
fn command_uses_the_cluster_and_the_standard_streams() {
    let script = r#"head -n 1 | produce; consume; echo "$A $B ${KLAMM_HTTP_URL-unset}"; echo own >&2"#;
    let mut command = script_command(&["--export", "A", "--export", "B"], script);
    let mut run = Run::spawn(command.env("A", "old").env("KLAMM_HTTP_URL", "old"));
    run.input("order\n");
    let Finished { code, stdout, stderr, dir } = run.finish();
    let bootstrap = stderr.lines().next().unwrap().strip_prefix("klamm: cluster started at ").unwrap();
    assert_eq!(stdout, format!("order\n{bootstrap} {bootstrap} unset\n"));
    assert_eq!(stderr, format!("klamm: cluster started at {bootstrap}\nown\n"));
    assert_eq!(code, Some(0));
    assert_ne!(bootstrap, "127.0.0.1:9092");
    assert!(!dir.path().join("klamm-report").exists());
}

#[test]
fn exit_codes_match_those_of_a_shell() {
    for (command, code, message) in [
        (&["sh", "-c", "exit 7"][..], 7, "klamm: sh exited with code 7; report: "),
        (&["sh", "-c", "kill -s KILL $$"], 137, "klamm: sh was terminated by signal 9; report: "),
        (&["./missing"], 127, "klamm: missing was not found; "),
        (&["./studio.html"], 126, "klamm: studio.html cannot be executed: permission denied"),
        (&[""], 2, "klamm: the command is empty"),
    ] {
        for clock in CLOCKS {
            let finished = Run::spawn(klamm_run(clock).arg("--").args(command)).finish();
            assert_eq!(finished.code, Some(code), "{}", finished.stderr);
            assert!(finished.stderr.contains(message), "{}", finished.stderr);
        }
    }
}

#[test]
fn invalid_options_do_not_run_the_command() {
    for (options, message) in [(["--export", "A=b"], "without a value"), (["--config", "x"], "KEY=VALUE")] {
        let finished = Run::script(&options, "echo ran").finish();
        assert_eq!((finished.code, &*finished.stdout), (Some(2), ""));
        assert!(finished.stderr.contains(message), "{}", finished.stderr);
    }
}

#[test]
fn failure_prints_findings_and_recording_has_them() {
    let script = r#"echo "$KLAMM_HTTP_URL"; read -r _
        echo tea | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t --acks 1; exit 3"#;
    let mut run = Run::script(&["--http", "0", "--record", "run.rec"], script);
    let mut api = TcpStream::connect(run.line().strip_prefix("http://").unwrap()).unwrap();
    let fault = "fault Produce nth=1 do=close-after";
    write!(
        api,
        "POST /v1/faults HTTP/1.0\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{fault}",
        fault.len()
    )
    .unwrap();
    api.read_to_end(&mut Vec::new()).unwrap();
    run.input("\n");
    let Finished { code, stderr, dir, .. } = run.finish();
    assert_eq!(code, Some(3));
    assert!(stderr.contains("klamm: warning[record-duplicated]: "), "{stderr}");
    for (arguments, code, expected) in [
        (&["run.rec"][..], 1, "record: value=tea"),
        (&["run.rec", "--allow", "record-duplicated", "--json"], 0, r#""offsets":[0,1]"#),
        (&["studio.html"], 2, "not a klamm recording"),
    ] {
        let output =
            Command::new(KLAMM).arg("findings").args(arguments).current_dir(dir.path()).output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.code() == Some(code) && printed.contains(expected), "{printed}");
    }
}

#[test]
fn failure_prints_the_seed_that_the_variable_sets() {
    let finished = Run::spawn(script_command(&[], "exit 1").env("KLAMM_SEED", "42")).finish();
    assert!(finished.stderr.contains("klamm: set KLAMM_SEED=42 to repeat "), "{}", finished.stderr);
}

#[test]
fn commands_read_the_recording_in_a_report() {
    let dir = Run::script(&[], "exit 1").finish().dir;
    let report = dir.path().join("klamm-report/run-sh.html");
    assert!(contains(&report, r#""command":["klamm","run","#));
    let html = fs::read(&report).unwrap();
    let truncated = dir.path().join("truncated.html");
    fs::write(&truncated, &html[..html.len() - 100]).unwrap();
    for command in ["replay", "findings", "trace"] {
        let output = Command::new(KLAMM).arg(command).arg(&report).output().unwrap();
        assert!(output.status.success() && !output.stdout.is_empty(), "{command}: {output:?}");
        let output = Command::new(KLAMM).arg(command).arg(&truncated).output().unwrap();
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains("the report is damaged"), "{output:?}");
    }
}

#[test]
fn failure_writes_a_report_unless_disabled() {
    let finished = Run::script(&[], "exit 1").finish();
    let report = finished.dir.path().canonicalize().unwrap().join("klamm-report/run-sh.html");
    assert!(finished.stderr.ends_with(&format!("; report: {}\n", report.display())), "{}", finished.stderr);
    assert!(contains(&report, "sh exited with code 1"));

    let finished = Run::spawn(script_command(&[], "exit 1").env("KLAMM_REPORT", "0")).finish();
    assert_eq!((finished.code, finished.stderr.lines().count()), (Some(1), 1));
    assert!(!finished.dir.path().join("klamm-report").exists());

    let finished = Run::script(&[], "touch klamm-report; exit 3").finish();
    assert_eq!(finished.code, Some(3));
    assert!(finished.stderr.contains("no report was written: cannot write"), "{}", finished.stderr);
}

#[test]
fn report_shows_the_cluster_after_a_reset_through_the_exported_url() {
    // Without the web UI, klamm writes the recording itself.
    let script = r#"rm studio.html; echo early-order | produce; echo "$KLAMM_HTTP_URL"; read -r _
        echo late-order | produce; exit 1"#;
    let mut run = Run::script(&["--http", "0"], script);
    let mut api = TcpStream::connect(run.line().strip_prefix("http://").unwrap()).unwrap();
    api.write_all(b"POST /v1/reset HTTP/1.0\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n").unwrap();
    let mut response = String::new();
    api.read_to_string(&mut response).unwrap();
    assert!(response.starts_with("HTTP/1.0 20"), "{response}");
    run.input("\n");
    let finished = run.finish();
    let recording = finished.dir.path().join("klamm-report/run-sh.klamm");
    assert!(finished.stderr.contains("run-sh.klamm (no HTML report: "), "{}", finished.stderr);
    assert!(contains(&recording, "late-order") && !contains(&recording, "early-order"));
}

#[test]
fn secured_cluster_exports_client_properties_and_deletes_them() {
    let script = r#""$KLAMM" topics --command-config "$KLAMM_CLIENT_PROPERTIES" list >&2 &&
        echo "$KLAMM_CLIENT_CONFIG_DIR" && echo "$KLAMM_CLIENT_PROPERTIES""#;
    let finished = Run::script(&["--secure", "sasl_ssl", "--user", "alice:secret"], script).finish();
    assert_eq!(finished.code, Some(0), "{}", finished.stderr);
    let (dir, properties) = finished.stdout.split_once('\n').unwrap();
    assert_eq!(properties, format!("{dir}/alice.properties\n"));
    assert!(!Path::new(dir).exists());
}

#[test]
fn signal_ends_the_reading_of_a_compose_file() {
    let dir = tempfile::tempdir().unwrap();
    let pipe = dir.path().join("project.yml");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let run = Run::spawn(Command::new(KLAMM).args(["run", "--compose"]).arg(&pipe).args(["--", "true"]));
    // This returns when klamm has opened the file.
    let writer = fs::File::create(&pipe).unwrap();
    run.signal("TERM");
    drop(writer);
    let finished = run.finish();
    assert_eq!((finished.code, &*finished.stderr), (None, ""));
}

#[test]
fn cluster_outlives_the_shutdown_of_a_signalled_command() {
    for signal in ["INT", "TERM"] {
        let script =
            format!("trap 'echo {signal} | produce; consume; exit 5' {signal}; sh -c 'echo ready; read _'");
        for clock in CLOCKS {
            let mut run = Run::script(clock, &script);
            assert_eq!(run.line(), "ready");
            run.signal(signal);
            let finished = run.finish();
            assert_eq!((finished.code, finished.stdout), (Some(5), format!("{signal}\n")));
        }
    }
}

#[test]
fn cluster_outlives_the_shutdown_of_a_leftover_process() {
    let script = "mkfifo started
        (trap 'echo last | produce; consume; exit' TERM; sh -c 'echo >started; exec sleep 600') &
        read -r _ <started";
    let finished = Run::script(&[], script).finish();
    assert_eq!((finished.code, &*finished.stdout), (Some(0), "last\n"));
}

#[test]
fn command_keeps_the_file_limit_and_ignored_signals() {
    let script = r#"ulimit -S -n 200; trap '' HUP; "$KLAMM" run --brokers 1 "$@" -- sh -c 'kill -s HUP $$; ulimit -n'"#;
    for clock in CLOCKS {
        assert_eq!(
            Run::spawn(Command::new("sh").args(["-c", script, "sh"]).args(clock)).finish().stdout,
            "200\n"
        );
    }
}

#[test]
#[cfg(target_os = "linux")]
fn command_is_terminated_when_klamm_is_killed() {
    let mut run = Run::script(&[], "trap 'echo terminated; exit' TERM; echo ready; read -r _");
    assert_eq!(run.line(), "ready");
    run.signal("KILL");
    assert_eq!(run.finish().stdout, "terminated\n");
}

/// Uses `script` to run klamm in a pseudo-terminal, with and without a pipe on stdout.
#[test]
#[cfg(target_os = "linux")]
fn command_reads_the_terminal_and_receives_ctrl_c() {
    if klamm_tests::toolchain::skip("run in a terminal", &["script"]) {
        return;
    }
    for (clock, pipe) in [("", ""), ("", "| cat"), ("--virtual-time", ""), ("--virtual-time", "| cat")] {
        let shell = format!(
            r#""$KLAMM" run --brokers 1 {clock} -- sh -c 'trap "echo got-signal; exit" INT
            read -r line; echo "got-$line"; read -r _' {pipe}; echo got-exit; read -r line; echo "got-$line""#
        );
        let mut script = Command::new("script");
        let mut run =
            Run::spawn(script.args(["--quiet", "--command", &shell, "/dev/null"]).env("SHELL", "/bin/sh"));
        for (input, output) in
            [("first\n", "got-first"), ("\x03", "got-signal"), ("", "got-exit"), ("last\n", "got-last")]
        {
            run.input(input);
            while !run.line().ends_with(output) {}
        }
        run.finish();
    }
}

#[test]
fn unfired_fault_fails_only_a_command_that_succeeded() {
    let run = |options: &[&str], script: &str| {
        let script = format!(r#""$KLAMM" step "lose-ack t" && {script}"#);
        Run::script(&[&["--http", "0"], options].concat(), &script).finish()
    };
    let unfired = run(&[], "true");
    assert_eq!(unfired.code, Some(1), "{}", unfired.stderr);
    for expected in ["it never fired", "--faults-may-not-fire", "report: "] {
        assert!(unfired.stderr.contains(expected), "{}", unfired.stderr);
    }
    assert_eq!(run(&[], "exit 7").code, Some(7));
    assert_eq!(run(&["--faults-may-not-fire"], "true").code, Some(0));
    assert_eq!(run(&[], "echo a | produce").code, Some(0));
}
