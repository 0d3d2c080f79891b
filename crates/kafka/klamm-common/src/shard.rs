//! `--shard I/N`: divides work between processes or machines.

use std::ops::RangeInclusive;
use std::str::FromStr;

/// One of `count` disjoint parts. `index` starts at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shard {
    index: u16,
    count: u16,
}

impl Shard {
    /// The only shard of an undivided range.
    pub const WHOLE: Self = Self { index: 1, count: 1 };

    /// Returns the shard's index from 0, and the number of shards.
    pub const fn position(self) -> (u16, u16) {
        (self.index - 1, self.count)
    }

    /// Iterates over every `count`-th seed of `range`, starting with the `index`-th.
    pub fn seeds(self, range: RangeInclusive<u64>) -> impl Iterator<Item = u64> + Send {
        range.skip(usize::from(self.index - 1)).step_by(self.count.into())
    }

    /// Returns the number of seeds of `range` in this shard.
    pub fn seed_count(self, range: RangeInclusive<u64>) -> u64 {
        let after_first = (range.end() - range.start()).checked_sub(u64::from(self.index - 1));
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
            for count in 1..=6 {
                let mut all = Vec::new();
                for shard in (1..=count).map(|index| Shard { index, count }) {
                    let seeds: Vec<_> = shard.seeds(first..=last).collect();
                    assert_eq!(
                        shard.seed_count(first..=last),
                        seeds.len() as u64,
                        "{shard:?} of {first}..={last}"
                    );
                    all.extend(seeds);
                }
                all.sort_unstable();
                assert_eq!(all, (first..=last).collect::<Vec<_>>(), "{count} shards");
            }
        }
    }
}
