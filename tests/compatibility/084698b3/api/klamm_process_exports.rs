//! The additions to the `klamm-process` crate.

use klamm_process as tested;
use klamm_process::state::GroupView;
use klamm_process::{Cluster, Error};

use super::any;

#[path = "both_crates.rs"]
#[expect(clippy::duplicate_mod, reason = "each crate must compile the same code")]
mod both_crates;

fn pin_skip_offsets(cluster: &Cluster, name: &str) {
    let _: Result<(), Error> = cluster.skip_offsets(name, any::<i32>(), any::<u32>());
}

fn pin_state_names(group: GroupView) {
    let _: String = group.kind;
    let _: String = group.state;
}
