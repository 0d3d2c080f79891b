//! The child process that runs the engine of one browser tab.

use std::ffi::OsString;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};

use parking_lot::Mutex;

/// The command that starts the engine of the course and free play.
///
/// The process reads one JSON request per line, writes one response per line, and exits at the end
/// of its input. It limits its own memory.
#[derive(Debug, Clone)]
pub struct EngineCommand {
    program: OsString,
    arguments: Vec<OsString>,
}

impl EngineCommand {
    /// Creates the command from a program and its arguments.
    pub fn new(program: impl Into<OsString>, arguments: &[&str]) -> Self {
        Self { program: program.into(), arguments: arguments.iter().map(OsString::from).collect() }
    }
}

/// A running engine.
pub(super) struct EngineProcess {
    /// Separate from the pipes, so that the process can be killed during a request.
    child: Mutex<Child>,
    pipes: Mutex<Pipes>,
}

struct Pipes {
    requests: ChildStdin,
    responses: BufReader<ChildStdout>,
}

impl EngineProcess {
    pub(super) fn spawn(command: &EngineCommand) -> io::Result<Self> {
        let mut child = Command::new(&command.program)
            .args(&command.arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let requests = child.stdin.take().expect("stdin is piped");
        let responses = BufReader::new(child.stdout.take().expect("stdout is piped"));
        Ok(Self { child: Mutex::new(child), pipes: Mutex::new(Pipes { requests, responses }) })
    }

    /// Sends a request and blocks until the response arrives. Returns `None` if the process exits
    /// first.
    pub(super) fn request(&self, mut request: Vec<u8>) -> Option<Vec<u8>> {
        // In JSON, a line break can only be white space.
        for byte in request.iter_mut().filter(|byte| **byte == b'\n') {
            *byte = b' ';
        }
        let mut pipes = self.pipes.lock();
        // An engine that exits while it reads the request may still have responded with the reason.
        let _ = pipes.requests.write_all(&request).and_then(|()| pipes.requests.write_all(b"\n"));
        drop(request);
        let mut response = Vec::new();
        pipes.responses.read_until(b'\n', &mut response).ok()?;
        response.ends_with(b"\n").then_some(response)
    }

    /// Kills the process unless it has exited, and returns its exit status.
    pub(super) fn kill(&self) -> io::Result<ExitStatus> {
        let mut child = self.child.lock();
        child.kill()?;
        child.wait()
    }
}
