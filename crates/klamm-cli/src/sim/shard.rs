//! `--shard I/N`: divides a range of seeds between processes or machines.

use std::str::FromStr;

use klamm_sim::SeedRange;

/// One of `count` disjoint parts of a seed range. `index` starts at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shard {
    index: u16,
    count: u16,
}

impl Shard {
    /// The only shard of an undivided range.
    pub(super) const WHOLE: Self = Self { index: 1, count: 1 };

    /// Returns the shard's index from 0, and the number of shards.
    pub(crate) const fn position(self) -> (u16, u16) {
        (self.index - 1, self.count)
    }

    /// Iterates over every `count`-th seed of `range`, starting with the `index`-th.
    pub(super) fn seeds(self, range: SeedRange) -> impl Iterator<Item = u64> + Send {
        (range.first..=range.last).skip(usize::from(self.index - 1)).step_by(self.count.into())
    }

    /// Returns the number of seeds of `range` in this shard.
    pub(super) fn seed_count(self, range: SeedRange) -> u64 {
        let after_first = (range.last - range.first).checked_sub(u64::from(self.index - 1));
        after_first.map_or(0, |after_first| after_first / u64::from(self.count) + 1)
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parse = |(index, count): (&str, &str)| {
            Some(Self { index: index.parse().ok()?, count: count.parse().ok()? })
        };
        let shard = text.split_once('/').and_then(parse);
        shard
            .filter(|shard| (1..=shard.count).contains(&shard.index))
            .ok_or_else(|| format!("expected I/N with 1 <= I <= N <= {}, such as 2/4", u16::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_contain_each_seed_exactly_once() {
        for (first, last) in [(0, 0), (5, 7), (1, 20), (u64::MAX - 4, u64::MAX - 1)] {
            let range = SeedRange { first, last };
            for count in 1..=6 {
                let mut all = Vec::new();
                for shard in (1..=count).map(|index| Shard { index, count }) {
                    let seeds: Vec<_> = shard.seeds(range).collect();
                    assert_eq!(shard.seed_count(range), seeds.len() as u64, "{shard:?} of {range:?}");
                    all.extend(seeds);
                }
                all.sort_unstable();
                assert_eq!(all, (first..=last).collect::<Vec<_>>(), "{count} shards");
            }
        }
    }
}
