//! Helpers that run the `klamm` binary.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::process::{Child, ChildStderr, ChildStdout, Command, ExitStatus, Output, Stdio};

/// Runs `klamm` to completion.
pub(crate) fn klamm(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_klamm")).args(arguments).output().unwrap()
}

/// Runs `klamm` with `input` on stdin, asserts that it succeeds, and returns its stdout.
pub(crate) fn klamm_ok(arguments: &[&str], input: &str) -> String {
    let output = klamm_with_stdin(arguments, input.as_bytes());
    let logged = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "klamm {}: {logged}", arguments.join(" "));
    String::from_utf8(output.stdout).unwrap()
}

/// Runs `klamm` to completion with `input` on stdin.
pub(crate) fn klamm_with_stdin(arguments: &[&str], input: &[u8]) -> Output {
    let mut child = Command::new(env!("CARGO_BIN_EXE_klamm"))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    child.wait_with_output().unwrap()
}

/// A running `klamm serve --json` or `klamm proxy --json` process. It is killed on drop.
pub(crate) struct KlammProcess {
    child: Child,
    stdout: BufReader<ChildStdout>,
    /// The JSON line printed at startup.
    pub(crate) line: serde_json::Value,
}

impl KlammProcess {
    /// Starts a cluster on free ports and waits until it is ready.
    pub(crate) fn start(arguments: &[&str]) -> Self {
        Self::start_at("0", arguments)
    }

    /// Starts a cluster whose first broker uses `port`, and waits until it is ready.
    pub(crate) fn start_at(port: &str, arguments: &[&str]) -> Self {
        Self::run(&[&["serve", "--json", "--port", port], arguments].concat())
    }

    /// Runs a command and waits for its startup line.
    pub(crate) fn run(arguments: &[&str]) -> Self {
        Self::spawn(Command::new(env!("CARGO_BIN_EXE_klamm")), arguments)
    }

    /// Like [`KlammProcess::run`], for a command that executes `klamm`.
    pub(crate) fn spawn(mut command: Command, arguments: &[&str]) -> Self {
        let mut child =
            command.args(arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut stdout = BufReader::new(child.stdout.take().unwrap());
        let mut line = String::new();
        stdout.read_line(&mut line).unwrap();
        if line.is_empty() {
            let mut logged = String::new();
            child.stderr.take().unwrap().read_to_string(&mut logged).unwrap();
            panic!("klamm {} exited: {logged}", arguments.join(" "));
        }
        Self { child, stdout, line: serde_json::from_str(&line).unwrap() }
    }

    /// Returns `bootstrap.servers`.
    pub(crate) fn bootstrap(&self) -> &str {
        self.line["bootstrap"].as_str().unwrap()
    }

    /// Sends a request such as `GET /v1/nodes` to the control API, and returns the whole response.
    pub(crate) fn http(&self, host: &str, request: &str, body: &str) -> String {
        let address = self.line["http"].as_str().unwrap().trim_start_matches("http://");
        let mut stream = std::net::TcpStream::connect(address).unwrap();
        let headers = format!("Host: {host}\r\nConnection: close\r\nContent-Length: {}", body.len());
        write!(stream, "{request} HTTP/1.1\r\n{headers}\r\n\r\n{body}").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }

    /// Sends the named signal and waits for the process to exit. Returns the exit status and the
    /// remaining stdout.
    pub(crate) fn signal(mut self, name: &str) -> (ExitStatus, String) {
        let pid = self.child.id().to_string();
        assert!(Command::new("kill").args(["-s", name, &pid]).status().unwrap().success());
        let mut rest = String::new();
        self.stdout.read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap(), rest)
    }

    /// Returns the stderr of the running process.
    pub(crate) fn take_stderr(&mut self) -> ChildStderr {
        self.child.stderr.take().unwrap()
    }

    /// Terminates the process and returns its stderr.
    pub(crate) fn log(mut self) -> String {
        let mut stderr = self.take_stderr();
        self.signal("TERM");
        let mut logged = String::new();
        stderr.read_to_string(&mut logged).unwrap();
        logged
    }
}

impl Drop for KlammProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
