//! Runs the world's disk I/O outside the lock.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc as threads;

use klamm_common::NodeId;
use klamm_log::disk::FlushJob;
use klamm_world::Input;
use tokio::sync::{mpsc, oneshot};

use super::{Driver, State};

/// The queues that carry disk jobs to their workers.
pub(super) struct Disks {
    /// Writes, which go to a dedicated writer thread.
    writes: threads::Sender<(NodeId, FlushJob)>,
    /// Fsyncs, each of which may wait for all earlier writes.
    flushes: mpsc::UnboundedSender<(NodeId, FlushJob)>,
}

impl Driver {
    /// Runs the world's disk jobs outside the lock, until the driver is torn down.
    pub(crate) fn flush_disks(self: &Arc<Self>) -> impl Future<Output = ()> + Send + use<> {
        let (flushes, mut jobs) = mpsc::unbounded_channel::<(NodeId, FlushJob)>();
        let (writes, to_write) = threads::channel();
        let (alive, ended) = oneshot::channel::<()>();
        let writer = self.clone();
        std::thread::Builder::new()
            .name("klamm disk".to_owned())
            .spawn(move || {
                if catch_unwind(AssertUnwindSafe(|| writer.write_files(&to_write))).is_err() {
                    let reason = "klamm has a bug: it panicked while writing files";
                    writer.with("write", |state| state.die(reason.to_owned()));
                }
                drop((writer, alive));
            })
            .expect("the disk writer thread can be spawned");
        self.with("flushes", |state| state.disks = Some(Disks { writes, flushes }));
        let driver = self.clone();
        async move {
            while let Some((node, job)) = jobs.recv().await {
                let Ok(outcome) = tokio::task::spawn_blocking(move || job.run()).await else { continue };
                driver.with("flushed", |state| state.input(Input::Flushed { node, outcome }));
            }
            // Completes with an error once the writer thread has exited.
            let _ = ended.await;
        }
    }

    /// Runs write jobs in order.
    fn write_files(&self, jobs: &threads::Receiver<(NodeId, FlushJob)>) {
        while let Ok((node, job)) = jobs.recv() {
            let bytes = job.writes.unwrap_or(0);
            let outcome = job.run();
            if outcome.result.is_err() {
                self.with("write failed", |state| {
                    state.wakes.extend(self.write_barrier.fail());
                    state.input(Input::Flushed { node, outcome });
                });
            }
            self.write_barrier.on_completed(bytes);
        }
    }

    /// Waits until all writes submitted so far have reached the files.
    pub(crate) async fn wait_for_writes(&self) {
        let (done, is_done) = oneshot::channel();
        self.with("settle", |state| {
            let notify = move || {
                // An error only means that the caller stopped waiting.
                let _ = done.send(());
                Ok(())
            };
            state.submit_disk_job(NodeId(-1), FlushJob::writing(0, notify));
        });
        // An error means that there are no file-backed disks.
        let _ = is_done.await;
    }
}

impl State {
    /// Submits a disk job. If there are no workers, the disk performs the work when it is dropped.
    pub(super) fn submit_disk_job(&self, node: NodeId, job: FlushJob) {
        let Some(disks) = &self.disks else { return };
        // Sending fails only while the server is shutting down.
        match job.writes {
            Some(bytes) => {
                self.write_barrier.on_submitted(bytes);
                let _ = disks.writes.send((node, job));
            }
            None => {
                let _ = disks.flushes.send((node, job));
            }
        }
    }
}
