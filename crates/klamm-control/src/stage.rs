//! One instance of a cluster, from its start to the next reset, with its step session.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use klamm_server::Server;
use klamm_theatre::Beside;

use crate::turns::{Place, Turns};

pub(crate) struct Stage {
    pub(crate) server: Arc<Server>,
    pub(crate) turns: Turns<Beside>,
}

impl Stage {
    pub(crate) fn new(server: Arc<Server>) -> Arc<Self> {
        let of = server.clone();
        let turns = Turns::new(Beside::new(server.clone()), move || of.death().is_some());
        Arc::new(Self { server, turns })
    }
}

impl Place for Beside {
    fn ask_for(&mut self, gone: Arc<AtomicBool>) {
        Self::ask_for(self, gone);
    }
}
