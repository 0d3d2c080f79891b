//! Injects and observes faults in the in-process server.

use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_diagnosis::report::history::{RequestFilter, RequestListError};
use klamm_server::NoRecording;
use klamm_test_support::fault::{
    BreakpointBuilder, FaultHandle, FaultTarget, Faults, InjectedFaults, Network, Node, Wait,
};
use klamm_types::fault::{
    DiskFault, Fault, FaultId, FaultStatus, RequestMatch, SentRequest, WrongCertificate,
};
use klamm_world::{Command, World};

use crate::error::timeout_error;
use crate::report::LiveHistory;
use crate::server_handle::ServerHandle;
use crate::{ApiKey, Broker, BrokerId, Cluster, Error, ErrorCode, ErrorKind, NodeId, TopicPartition};

klamm_test_support::fault_methods!();

impl Cluster {
    fn fault_target(&self) -> &(dyn FaultTarget + 'static) {
        self.handle()
    }
}

impl<'a> Broker<'a> {
    fn node(&self) -> Node<'a> {
        <dyn FaultTarget>::node(self.handle, NodeId(self.id()))
    }
}

impl FaultTarget for ServerHandle {
    fn inject(&self, mut fault: Fault) -> Result<FaultId, Error> {
        if let Fault::Request(request) = &mut fault {
            request.on.apply_default_sender();
        }
        let id = self.history.act(format!("inject {fault}"), || self.server.inject(fault))?;
        self.injected_at.lock().insert(id, std::panic::Location::caller());
        Ok(id)
    }

    fn apply(&self, fault: Fault) -> Result<(), Error> {
        FaultTarget::inject(self, fault).map(drop)
    }

    fn make_optional(&self, id: FaultId) {
        self.optional_faults.lock().push(id);
    }

    fn list(&self) -> Vec<FaultStatus> {
        self.inspect(World::faults).into_iter().map(FaultStatus::from).collect()
    }

    fn unfired(&self) -> Vec<FaultStatus> {
        let mut faults = self.list();
        faults.retain(|fault| self.is_unfired(fault.id, fault.fired));
        faults
    }

    fn assert_all_fired(&self) {
        if let Some(unfired) = self.all_unfired_message() {
            panic!("{unfired}");
        }
    }

    fn heal_all(&self) {
        self.command(Command::HealAll);
    }

    fn heal_network(&self) {
        for status in self.inspect(World::faults) {
            if status.armed && matches!(status.fault, Fault::Network(_)) {
                self.command(Command::Heal(status.id));
            }
        }
    }

    fn injected(&self) -> Arc<dyn InjectedFaults> {
        self.history.clone()
    }

    fn wait_until_holding(&self, id: FaultId, timeout: Duration) -> Wait<'_, ()> {
        let holds = move |world: &World| world.fault(id).filter(|status| status.held > 0).map(drop);
        let wait = async move {
            self.wait_for(timeout, holds).await.ok_or_else(|| {
                let state = self.inspect(klamm_server::summarize_state);
                let actual = format!("it holds nothing, and the cluster's state is:\n{state}");
                timeout_error(&format!("the breakpoint of fault {id} to be reached"), timeout, actual)
            })
        };
        Box::pin(self.monitor().wait(format!("reached() of fault {id}"), wait))
    }

    fn wait_for_requests<'a>(
        &'a self,
        on: &'a RequestMatch,
        count: u64,
        timeout: Duration,
    ) -> Wait<'a, Vec<SentRequest>> {
        Box::pin(
            self.monitor()
                .wait(format!("wait_for_requests({count})"), self.poll_requests(on, count, timeout)),
        )
    }
}

impl ServerHandle {
    async fn poll_requests(
        &self,
        on: &RequestMatch,
        count: u64,
        timeout: Duration,
    ) -> Result<Vec<SentRequest>, Error> {
        let (wait, start) = (klamm_diagnosis::report::Wait::new(count, timeout), Instant::now());
        let mut backoff = Duration::ZERO;
        loop {
            let (server, mut filter) = (self.server.clone(), RequestFilter::default());
            filter.on = on.clone();
            filter.since = Some(self.findings_start());
            let poll = move || {
                std::thread::sleep(backoff);
                let elapsed = start.elapsed();
                let sent = server.count_requests(&filter).map_err(no_recording_error)?;
                server.inspect(|world| filter.validate(world)).map_err(RequestListError::InvalidFilter)?;
                wait.poll_requests(&filter, sent, elapsed, || server.recording().map_err(no_recording_error))
            };
            match self.run_blocking(poll).await {
                Ok(Some(requests)) => return Ok(requests),
                Ok(None) => backoff = wait.backoff(start.elapsed()),
                Err(RequestListError::Timeout(state)) => {
                    return Err(Error::Timeout { after: timeout, state });
                }
                Err(RequestListError::InvalidFilter(message)) => {
                    return Err(Error::new(
                        ErrorKind::InvalidInput,
                        format!("invalid request filter: {message}"),
                    ));
                }
                Err(RequestListError::Unavailable(message)) => {
                    return Err(Error::new(ErrorKind::Unavailable, message));
                }
            }
        }
    }
}

fn no_recording_error(reason: NoRecording) -> RequestListError {
    match reason {
        NoRecording::Off => {
            RequestListError::unavailable(format!("{reason}; remove report(false), and unset KLAMM_REPORT"))
        }
        _ => RequestListError::unavailable(reason),
    }
}

impl InjectedFaults for LiveHistory {
    fn status(&self, id: FaultId) -> Option<FaultStatus> {
        self.server.inspect(|world| world.fault(id)).map(FaultStatus::from)
    }

    fn heal(&self, id: FaultId) {
        // The only possible errors mean that there is nothing to heal.
        let _ = self.act(format!("heal fault {id}"), || self.server.heal(id));
    }

    fn wait_until_fired(self: Arc<Self>, id: FaultId, times: u64, timeout: Duration) -> Wait<'static, ()> {
        let (wait, start) = (klamm_diagnosis::report::Wait::new(times, timeout), Instant::now());
        let poll = move |world: &World| {
            let (fault, reason) = (world.fault(id)?, world.unfired_reason(id));
            match wait.poll_fault(&fault, reason.as_deref(), start.elapsed()) {
                Ok(has_fired) => has_fired.then_some(Ok(())),
                Err(state) => Some(Err(Error::Timeout { after: timeout, state })),
            }
        };
        Box::pin(async move {
            let wait = async {
                self.server.wait_for(Duration::MAX, poll).await.expect("only the poll ends the wait")
            };
            self.monitor.wait(format!("wait_until_fired({times}) of fault {id}"), wait).await
        })
    }
}
