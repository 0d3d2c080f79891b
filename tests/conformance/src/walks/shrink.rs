//! Shrinks a walk that shows a difference: removes steps, then simplifies the remaining ones.

use super::plan::Plan;

/// Shrinks a plan while `differs` returns `true`, calling it at most `tries` times. Returns the
/// plan and the number of calls.
pub(super) fn shrink(
    plan: &Plan,
    tries: u32,
    mut differs: impl FnMut(&Plan) -> anyhow::Result<bool>,
) -> anyhow::Result<(Plan, u32)> {
    let mut best = plan.clone();
    let mut tried = 0;
    let mut keep = |smaller: Plan, best: &mut Plan| -> anyhow::Result<bool> {
        if tried == tries || smaller == *best {
            return Ok(false);
        }
        tried += 1;
        let kept = differs(&smaller)?;
        if kept {
            *best = smaller;
        }
        Ok(kept)
    };
    loop {
        let before = best.clone();
        let mut size = best.len().div_ceil(2);
        while size > 0 {
            // Work backwards, so that a step is removed before the steps that it depends on.
            let mut end = best.len();
            while end > 0 {
                let start = end.saturating_sub(size);
                let mut smaller = best.clone();
                smaller.steps.drain(start..end.min(smaller.steps.len()));
                if !smaller.is_empty() {
                    keep(smaller, &mut best)?;
                }
                end = start;
            }
            size /= 2;
        }
        for at in 0..best.len() {
            for field in 0.. {
                let Some(step) = best.steps[at].1.simplified(field) else { break };
                let mut smaller = best.clone();
                smaller.steps[at].1 = step;
                keep(smaller, &mut best)?;
            }
        }
        if best == before {
            return Ok((best, tried));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds sixty steps, of which every third is a Produce.
    fn plan() -> Plan {
        let kinds = ["metadata topic=d", "produce codec=gzip acks=1", "fetch v12 of=b-0"];
        let lines = (1..=60).zip(kinds.iter().cycle()).map(|(number, step)| format!("{number}: {step}"));
        Plan::of(lines).unwrap()
    }

    #[test]
    fn irrelevant_steps_and_fields_are_removed() {
        let produced = |plan: &Plan| plan.to_string().matches("produce").count();
        let (small, tries) = shrink(&plan(), 1000, |plan| Ok(produced(plan) >= 2)).unwrap();
        assert_eq!((small.len(), produced(&small)), (2, 2), "{small}");
        assert!(small.to_string().lines().all(|line| line.ends_with("produce v13")), "{small}");
        assert!(tries < 300, "{tries}");
    }

    #[test]
    fn tries_are_bounded() {
        let (small, tries) = shrink(&plan(), 3, |_| Ok(true)).unwrap();
        assert_eq!(tries, 3);
        assert!(!small.is_empty());
    }
}
