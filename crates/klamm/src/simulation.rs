//! A [fork](Cluster::fork) of a cluster, which runs in simulated time with simulated clients.

use std::ops::Deref;
use std::time::Duration;

pub use klamm_world::{ClientId, ConsumerReport, ConsumerSpec, ProducerReport, ProducerSpec};
use klamm_world::{ClientSpec, Command, Input, World as Engine};

use crate::fault::{Fault, FaultId};
use crate::state::{Source, World};
use crate::{Cluster, Error, ErrorKind};

/// An independent copy of a cluster. It has the queries of [`World`].
#[derive(Debug)]
pub struct Fork {
    view: World,
}

/// # Forks
impl Cluster {
    /// Returns a copy of the cluster, which starts from its current state and has no sockets.
    ///
    /// # Errors
    ///
    /// Returns an error if the logs are stored in files.
    // Inlined for the same reason as the engine's `World::fork`.
    #[inline]
    pub fn fork(&self) -> Result<Fork, Error> {
        let world =
            self.handle().inspect(Engine::fork).map_err(|error| Error::new(ErrorKind::Rejected, error))?;
        Ok(Fork { view: World { source: Source::Fork(Box::new(world)) } })
    }
}

impl Deref for Fork {
    type Target = World;

    fn deref(&self) -> &World {
        &self.view
    }
}

impl Fork {
    /// Lets simulated time pass.
    pub fn run_for(&mut self, duration: Duration) {
        let end = self.now() + duration;
        self.engine().run_until(end, |_, outputs| outputs.clear());
    }

    /// Injects a fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid, in which case it has no effect.
    pub fn inject(&mut self, fault: impl Into<Fault>) -> Result<FaultId, Error> {
        let now = self.now();
        Ok(self.engine().inject(now, fault, &mut Vec::new())?)
    }

    /// Heals a fault, unless it has ended.
    pub fn heal(&mut self, fault: FaultId) {
        self.command(Command::Heal(fault));
    }

    /// Starts a simulated producer.
    pub fn add_producer(&mut self, producer: ProducerSpec) -> ClientId {
        self.add_client(ClientSpec::Producer(producer))
    }

    /// Starts a simulated consumer.
    pub fn add_consumer(&mut self, consumer: ConsumerSpec) -> ClientId {
        self.add_client(ClientSpec::Consumer(consumer))
    }

    /// Returns what a simulated producer has sent.
    pub fn producer(&self, id: ClientId) -> Option<ProducerReport> {
        self.read(|world| world.producer(id).cloned())
    }

    /// Returns what a simulated consumer has read.
    pub fn consumer(&self, id: ClientId) -> Option<ConsumerReport> {
        self.read(|world| world.consumer(id).cloned())
    }

    fn add_client(&mut self, client: ClientSpec) -> ClientId {
        let id = self.read(Engine::next_client_id);
        self.command(Command::AddClient(client));
        id
    }

    fn command(&mut self, command: Command) {
        let now = self.now();
        self.engine().handle(now, Input::Command(command), &mut Vec::new());
    }

    fn engine(&mut self) -> &mut Engine {
        match &mut self.view.source {
            Source::Fork(world) => world,
            Source::Live(_) => unreachable!("a fork owns its world"),
        }
    }
}
