//! Adjusts a plan to the names and partitions that runs really have.

use klamm_server::plan::{ANY_PARTITION, Api, Name, Plan, Step};

use crate::discovery::Test;
use crate::run::Run;

/// Corrects a plan that has missed its request in this run. Returns whether the plan changed. Each
/// correction removes something from it, so their number is limited.
pub(crate) fn correct(plan: &mut Plan, run: &Run, reference: &Run) -> bool {
    pin_confused_names(plan, run, reference) || use_any_partition(plan, run)
}

/// Removes the order of each name for which the run hit another name of the run without faults.
/// Those names are not generated, and their clients raced.
fn pin_confused_names(plan: &mut Plan, run: &Run, reference: &Run) -> bool {
    let mut has_changed = false;
    for (step, fired) in plan.0.iter_mut().zip(&run.journal.fired) {
        for (kind, wanted) in step.point.names_mut().into_iter().enumerate() {
            let hit = fired.point.names()[kind];
            if wanted.text != hit.text && has_name(reference, kind, hit) {
                has_changed |= wanted.order.take().is_some();
            }
        }
    }
    has_changed
}

/// Moves the unfired step to any partition, if the run sent its kind of request to another one.
/// Producers spread records without a key at random.
fn use_any_partition(plan: &mut Plan, run: &Run) -> bool {
    let Some(Step { point, .. }) = plan.0.get_mut(run.journal.fired.len()) else { return false };
    let mut later = run.journal.since_fault().iter().map(|sighting| &sighting.point);
    let is_elsewhere = later.any(|seen| point.resembles(seen) && seen.partition != point.partition);
    let has_moved = is_elsewhere && point.partition != ANY_PARTITION;
    if has_moved {
        point.partition = ANY_PARTITION;
    }
    has_moved
}

/// Returns the plan without the order of the names that all runs have in common, which keeps tokens
/// readable.
pub(crate) fn without_stable_orders(plan: &Plan, run: &Run, test: &Test) -> Plan {
    let mut plan = plan.clone();
    for Step { point, .. } in &mut plan.0 {
        // A client id can differ on another host, so its order stays unless the offset replaces it.
        let keeps_client = matches!(point.api, Api::Fetch | Api::JoinGroup | Api::EndTxn);
        for (kind, name) in point.names_mut().into_iter().enumerate().skip(usize::from(keeps_client)) {
            let is_stable = has_name(run, kind, name)
                && has_name(&test.reference, kind, name)
                && !test.generated_names.contains(&name.text);
            if is_stable {
                name.order = None;
            }
        }
    }
    plan
}

/// Returns whether a run has a client, a group or a topic with this text. `kind` is an index into
/// [`klamm_server::plan::Point::names`].
fn has_name(run: &Run, kind: usize, name: &Name) -> bool {
    run.journal.sightings.iter().any(|sighting| sighting.point.names()[kind].text == name.text)
}
