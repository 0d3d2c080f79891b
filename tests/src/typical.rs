//! Runs a typical test with a real client's default timeouts: it produces, consumes in a group,
//! commits and closes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use crate::clients;

/// The topic that the programs use. It must exist. The Java program creates its own topics.
pub const TOPIC: &str = "typical";
/// The number of its partitions: one for each of two members.
pub const PARTITIONS: i32 = 2;

/// The timeout of one test, which exceeds every client's session timeout.
const TIMEOUT: Duration = Duration::from_secs(70);

/// A client with a program for the test.
#[derive(Debug, Clone, Copy)]
pub struct Variant {
    pub name: &'static str,
    /// The name of the entry in [`clients::CLIENTS`] that has the same toolchain.
    pub client: &'static str,
    program: &'static str,
    argument: Option<&'static str>,
}

/// All variants.
pub const VARIANTS: [Variant; 6] = [
    Variant { name: "Java", client: "java", program: "Typical", argument: Some("classic") },
    Variant { name: "Java-KIP-848", client: "java", program: "Typical", argument: Some("consumer") },
    Variant {
        name: "librdkafka",
        client: "confluent-kafka",
        program: "typical.py",
        argument: Some("librdkafka"),
    },
    Variant {
        name: "kafka-python",
        client: "kafka-python",
        program: "typical.py",
        argument: Some("kafka-python"),
    },
    Variant { name: "franz-go", client: "franz-go", program: "franz-typical", argument: None },
    Variant { name: "KafkaJS", client: "kafkajs", program: "typical.js", argument: None },
];

/// A running program. Dropping it kills the process, without closing its consumer.
#[derive(Debug)]
pub struct Program {
    name: &'static str,
    child: Child,
    done: Receiver<()>,
}

impl Program {
    /// Starts a variant's program.
    ///
    /// # Errors
    ///
    /// Fails if the program cannot be built or started.
    pub fn start(variant: Variant, bootstrap: &str) -> Result<Self> {
        let mut command = clients::extra_command(variant.client, variant.program, bootstrap)?;
        let mut child =
            command.args(variant.argument).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let lines = BufReader::new(child.stdout.take().context("no stdout")?).lines().map_while(Result::ok);
        let (sender, done) = mpsc::channel();
        std::thread::spawn(move || lines.filter(|line| line == "done").try_for_each(|_| sender.send(())));
        Ok(Self { name: variant.name, child, done })
    }

    /// Runs the test in a group, and returns its duration. Each variant has its own groups.
    ///
    /// # Errors
    ///
    /// Fails if the program exits or times out.
    pub fn test(&mut self, group: &str) -> Result<Duration> {
        let started_at = Instant::now();
        self.begin_test(group)?;
        self.wait().map(|()| started_at.elapsed())
    }

    /// Starts the test without waiting for it.
    ///
    /// # Errors
    ///
    /// Fails if the program has exited.
    pub fn begin_test(&mut self, group: &str) -> Result<()> {
        self.send("close", group)
    }

    /// Runs the test up to its first record. The consumer then stays in the group.
    ///
    /// # Errors
    ///
    /// See [`Self::test`].
    pub fn stay_in(mut self, group: &str) -> Result<Self> {
        self.send("keep", group)?;
        self.wait().map(|()| self)
    }

    fn send(&mut self, ending: &str, group: &str) -> Result<()> {
        Ok(writeln!(self.child.stdin.as_mut().context("no stdin")?, "{ending} {}-{group}", self.name)?)
    }

    fn wait(&self) -> Result<()> {
        self.done.recv_timeout(TIMEOUT).with_context(|| format!("{} did not finish its test", self.name))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
