//! Generates scripts from the rules in `grammar.txt`.

use std::collections::BTreeMap;

const MAX_DEPTH: usize = 7;
/// In a script that leaves the subset, one in this many choices does so.
const OUTSIDE_ODDS: usize = 12;

pub(super) struct Generator {
    rules: BTreeMap<&'static str, Vec<&'static str>>,
    state: u64,
    leaves_subset: bool,
    lines: usize,
}

impl Generator {
    pub(super) fn new(seed: u64, leaves_subset: bool) -> Self {
        let mut rules = BTreeMap::new();
        for section in include_str!("grammar.txt").split("\n\n").skip(1) {
            let mut lines = section.lines();
            let name = lines.next().unwrap().trim_matches(['[', ']']);
            rules.insert(name, lines.collect());
        }
        Self { rules, state: seed, leaves_subset, lines: 0 }
    }

    /// Returns a number below `count`, from SplitMix64.
    fn below(&mut self, count: usize) -> usize {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % count as u64) as usize
    }

    pub(super) fn expand(&mut self, rule: &str, depth: usize) -> String {
        let is_outside = self.leaves_subset && depth < MAX_DEPTH && self.below(OUTSIDE_ODDS) == 0;
        let outside = self.rules.get(&*format!("{rule} outside")).filter(|_| is_outside);
        let alternatives = outside.unwrap_or_else(|| &self.rules[rule]).clone();
        let line = alternatives[if depth < MAX_DEPTH { self.below(alternatives.len()) } else { 0 }];
        self.lines += 1;
        let line = line.replace("§id", &self.lines.to_string()).replace('⏎', "\n");
        let mut pieces = line.split('§');
        let mut text = pieces.next().unwrap().to_owned();
        for piece in pieces {
            let end =
                piece.find(|next: char| !next.is_ascii_lowercase() && next != '_').unwrap_or(piece.len());
            text += &self.expand(&piece[..end], depth + 1);
            text += &piece[end..];
        }
        text
    }
}
