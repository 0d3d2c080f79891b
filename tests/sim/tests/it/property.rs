//! Property test with arbitrary faults at arbitrary times. proptest generates the faults, and
//! shrinks failing cases itself.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sim::{Action, Plan, PlanParams, PlannedFault, Profile, run};
use proptest::prelude::*;

fn action() -> impl Strategy<Value = Action> {
    let broker = || (1..=3).prop_map(NodeId);
    prop_oneof![
        broker().prop_map(Action::Crash),
        broker().prop_map(Action::Stop),
        broker().prop_map(Action::Pause),
        broker().prop_map(Action::Isolate),
        Just(Action::Crash(NodeId(100))),
        (broker(), 1..=2).prop_map(|(from, step)| Action::Cut {
            from,
            to: NodeId((from.0 - 1 + step) % 3 + 1),
            both: step == 1,
            lost: step == 2,
        }),
        (broker(), -9_000_i64..9_000).prop_map(|(node, millis)| Action::Skew(node, millis)),
        Just(Action::Elect),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 6, max_shrink_iters: 200, ..ProptestConfig::default() })]

    #[test]
    fn faults_other_than_power_loss_violate_no_invariant(
        seed in 0_u64..1_000,
        generated in prop::collection::vec((action(), 5_000_u64..40_000, 100_u64..20_000), 1..12),
    ) {
        let mut plan = Plan::from_seed(seed, &PlanParams { profile: Profile::Small, faults: Some(Vec::new()), minutes: 1, ..PlanParams::default() });
        plan.options.combined = seed % 3 == 0;
        plan.options.controllers = if plan.options.combined { 3 } else { 1 };
        plan.options.topics[0].unclean = false;
        let mut faults: Vec<_> = generated
            .into_iter()
            .enumerate()
            .map(|(id, (action, at, lasts))| PlannedFault {
                id: id as u32,
                at: Timestamp::from_millis(at),
                action,
                duration: Duration::from_millis(lasts),
            })
            .collect();
        faults.sort_by_key(|planned| planned.at);
        plan.faults = faults;
        let outcome = run(&plan);
        prop_assert!(outcome.violations.is_empty(), "{}\n{plan}", outcome.violations[0]);
        prop_assert!(outcome.losses.is_empty(), "unexpected data loss: {}\n{plan}", outcome.losses[0]);
    }
}
