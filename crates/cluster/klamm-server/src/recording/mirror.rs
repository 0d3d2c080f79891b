//! Streams a world's inputs as they happen. Applying them to a world with the same settings yields
//! an identical cluster.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::sync::mpsc::Sender;

use klamm_common::{Timestamp, host_port};
use klamm_world::recording::{RecordingError, RecordingReader, RecordingWriter};
use klamm_world::{Input, Output, World, WorldSettings};

use crate::net::endpoint::Listener;

/// A message to a mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MirrorMessage {
    /// The next bytes of the recording, always complete entries. The first message contains the
    /// header.
    Inputs(Vec<u8>),
    /// The addresses of the SASL listener, sorted by broker id, if it is an additional listener.
    SaslAddresses(Vec<String>),
    /// A checkpoint: all inputs caused by a [`Server::play`](crate::Server::play) call have been
    /// sent.
    Checkpoint {
        /// The number of trace events so far.
        events: u64,
        /// The rolling hash of the trace.
        hash: u64,
    },
}

/// Sends inputs to a mirror.
#[derive(Debug)]
pub(crate) struct InputPublisher {
    /// `None` once the mirror has disconnected.
    writer: Option<RecordingWriter<Pipe>>,
    sender: Sender<MirrorMessage>,
}

impl InputPublisher {
    pub(crate) fn new(sender: Sender<MirrorMessage>, settings: &WorldSettings) -> io::Result<Self> {
        let pipe = Pipe { bytes: Vec::new(), sender: sender.clone() };
        let mut writer = RecordingWriter::start(pipe, settings)?;
        writer.flush()?;
        Ok(Self { writer: Some(writer), sender })
    }

    pub(crate) fn input(&mut self, now: Timestamp, input: &Input) {
        let Some(writer) = &mut self.writer else { return };
        if let Err(error) = writer.input(now, input).and_then(|()| writer.flush()) {
            tracing::debug!(%error, "mirror disconnected");
            self.writer = None;
        }
    }

    pub(crate) fn send_sasl_addresses(&self, listener: &Listener) {
        let addresses = listener.brokers.iter().map(|broker| host_port(&broker.host, broker.port));
        let _ = self.sender.send(MirrorMessage::SaslAddresses(addresses.collect()));
    }

    pub(crate) fn send_checkpoint(&self, world: &World) {
        let (events, hash) = (world.trace().recorded(), world.trace().hash());
        // An error means that the mirror has disconnected.
        let _ = self.sender.send(MirrorMessage::Checkpoint { events, hash });
    }
}

/// A writer that buffers an entry and sends it on flush.
#[derive(Debug)]
struct Pipe {
    bytes: Vec<u8>,
    sender: Sender<MirrorMessage>,
}

impl Write for Pipe {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let bytes = std::mem::take(&mut self.bytes);
        self.sender.send(MirrorMessage::Inputs(bytes)).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

/// A world that replays another world's inputs as they arrive.
#[derive(Debug)]
pub struct Mirror {
    reader: RecordingReader<Backlog>,
    world: World,
    outputs: Vec<Output>,
}

/// Bytes that were received but not read yet.
#[derive(Debug, Default)]
struct Backlog(VecDeque<u8>);

impl Read for Backlog {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer)
    }
}

impl Mirror {
    /// Creates a mirror from the bytes of the first message.
    ///
    /// # Errors
    ///
    /// Returns an error if they are not a valid recording header.
    pub fn new(first: Vec<u8>) -> Result<Self, RecordingError> {
        let reader = RecordingReader::start(Backlog(first.into()))?;
        let world = World::new(reader.settings().clone(), klamm_sorted::SortedMap::new());
        Ok(Self { reader, world, outputs: Vec::new() })
    }

    /// Applies further inputs, and calls `observe` with each input and its outputs.
    ///
    /// # Errors
    ///
    /// Returns an error if the bytes cannot be decoded.
    pub fn feed(
        &mut self,
        bytes: Vec<u8>,
        mut observe: impl FnMut(&Input, &[Output]),
    ) -> Result<(), RecordingError> {
        self.reader.source_mut().0.extend(bytes);
        while let Some((now, input)) = self.reader.next_input()? {
            self.world.handle(now, input.clone(), &mut self.outputs);
            observe(&input, &self.outputs);
            self.outputs.clear();
        }
        Ok(())
    }

    /// Returns the world after all inputs fed so far.
    pub const fn world(&self) -> &World {
        &self.world
    }

    /// Returns whether the world matches a checkpoint of the original.
    pub fn matches_checkpoint(&self, events: u64, hash: u64) -> bool {
        self.world.trace().recorded() == events && self.world.trace().hash() == hash
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use klamm_common::NodeId;
    use klamm_world::{Command, Input};

    use super::*;
    use crate::{Server, ServerSettings};

    /// Mirrors a cluster whose broker 1 crashes, skipping the messages at the indexes in `skip`.
    /// Also returns whether the last checkpoint matched.
    fn mirrored(skip: &[usize]) -> (Mirror, bool) {
        let (sender, messages) = channel();
        let settings =
            ServerSettings { paused: true, mirror: Some(sender), trace_capacity: 100, ..Default::default() };
        let server = Server::start(settings).unwrap();
        let at = Timestamp(u64::try_from(server.elapsed().as_nanos()).unwrap());
        server.play(at, Input::Command(Command::Crash(NodeId(1))));
        server.play(at + std::time::Duration::from_secs(60), Input::Tick);
        drop(server);
        let mut messages = messages.into_iter();
        let Some(MirrorMessage::Inputs(first)) = messages.next() else {
            panic!("expected the recording header")
        };
        let mut mirror = Mirror::new(first).unwrap();
        let mut same = true;
        let inputs = messages.enumerate().filter(|(at, _)| !skip.contains(at));
        for (_, message) in inputs {
            match message {
                MirrorMessage::Inputs(bytes) => mirror.feed(bytes, |_, _| {}).unwrap(),
                MirrorMessage::Checkpoint { events, hash } => same = mirror.matches_checkpoint(events, hash),
                MirrorMessage::SaslAddresses(_) => {}
            }
        }
        (mirror, same)
    }

    #[test]
    fn mirror_reaches_the_same_state() {
        let (mirror, same) = mirrored(&[]);
        assert!(same && !mirror.world().is_up(NodeId(1)) && mirror.world().is_up(NodeId(2)));
        assert!(mirror.world().trace().recorded() > 10);
        // A mirror that misses a broker's start diverges, and the checkpoint detects it.
        assert!(!mirrored(&[1]).1);
    }
}
