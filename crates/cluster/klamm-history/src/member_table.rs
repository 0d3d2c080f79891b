//! Stores the members, and finds the latest one with an id.

use std::ops::{Index, IndexMut};

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::{Member, MemberKey};

/// Identifies one of the members that have had the same id. A later member has a higher number.
pub(crate) type MemberNumber = u64;

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct MemberTable {
    all: SortedMap<MemberNumber, Member>,
    latest: SortedMap<MemberKey, MemberNumber>,
    next: MemberNumber,
}

impl MemberTable {
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn number(&self, key: &MemberKey) -> Option<MemberNumber> {
        self.latest.get(key).copied()
    }

    pub(crate) fn get(&self, key: &MemberKey) -> Option<&Member> {
        self.all.get(self.latest.get(key)?)
    }

    pub(crate) fn get_mut(&mut self, key: &MemberKey) -> Option<&mut Member> {
        self.all.get_mut(self.latest.get(key)?)
    }

    /// Iterates over the latest member with each id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&MemberKey, &Member)> {
        self.latest.iter().map(|(key, number)| (key, &self[*number]))
    }

    /// Like [`MemberTable::iter`], for one group.
    pub(crate) fn of_group(&self, group: &StrBytes) -> impl Iterator<Item = (&MemberKey, &Member)> {
        let first = MemberKey { group: group.clone(), id: StrBytes::default() };
        let latest = self.latest.range(first..).take_while(|(key, _)| key.group == *group);
        latest.map(|(key, number)| (key, &self[*number]))
    }

    /// Calls `update` for the latest member with each id in a group.
    pub(crate) fn update_group(&mut self, group: &StrBytes, mut update: impl FnMut(&mut Member)) {
        let first = MemberKey { group: group.clone(), id: StrBytes::default() };
        for (_, number) in self.latest.range(first..).take_while(|(key, _)| key.group == *group) {
            if let Some(member) = self.all.get_mut(number) {
                update(member);
            }
        }
    }

    pub(crate) fn add(&mut self, group: &StrBytes, member: Member) -> MemberNumber {
        let number = self.next;
        self.next += 1;
        self.all.insert(number, member);
        self.make_latest(group, number);
        number
    }

    /// Makes a member the latest one with its id, if it has an id.
    pub(crate) fn make_latest(&mut self, group: &StrBytes, number: MemberNumber) {
        let key = MemberKey { group: group.clone(), id: self[number].id.clone() };
        if !key.id.is_empty() {
            self.latest.insert(key.copy(), number);
        }
    }

    /// Keeps only the latest member with each id, and only if it satisfies `keeps`.
    pub(crate) fn retain(&mut self, mut keeps: impl FnMut(&MemberKey, &Member) -> bool) {
        self.latest.retain(|key, number| keeps(key, &self.all[number]));
        let kept = SortedSet::from_iter(self.latest.values().copied());
        self.all.retain(|number, _| kept.contains(number));
    }
}

impl Index<MemberNumber> for MemberTable {
    type Output = Member;

    fn index(&self, number: MemberNumber) -> &Member {
        &self.all[&number]
    }
}

impl IndexMut<MemberNumber> for MemberTable {
    fn index_mut(&mut self, number: MemberNumber) -> &mut Member {
        self.all.get_mut(&number).expect("a complete history keeps every member")
    }
}
