//! Property tests that compare `SortedMap` and `SortedSet` with the standard library's collections.

use std::collections::{BTreeMap, BTreeSet};

use klamm_sorted::{Entry, SortedMap, SortedSet};
use proptest::prelude::*;

/// A chunk holds up to 128 entries of this size, so runs of keys span several chunks.
type Value = [u8; 7];

#[derive(Clone, Debug)]
enum Change {
    Insert(u16, u8),
    InsertRun(u16, u16),
    Remove(u16),
    RemoveRun(u16, u16),
    Entry(u16, u8),
    TakeEntry(u16),
    PopFirst,
    PopLast,
    Retain(u16),
    TakeIf(u16),
    SplitOff(u16, bool),
    Add(u16, u16, u8),
}

fn change() -> impl Strategy<Value = Change> {
    let key = 0..1000u16;
    prop_oneof![
        (key.clone(), any::<u8>()).prop_map(|(key, value)| Change::Insert(key, value)),
        (key.clone(), 0..300u16).prop_map(|(from, count)| Change::InsertRun(from, count)),
        key.clone().prop_map(Change::Remove),
        (key.clone(), 0..300u16).prop_map(|(from, count)| Change::RemoveRun(from, count)),
        (key.clone(), any::<u8>()).prop_map(|(key, value)| Change::Entry(key, value)),
        key.clone().prop_map(Change::TakeEntry),
        Just(Change::PopFirst),
        Just(Change::PopLast),
        (2..9u16).prop_map(Change::Retain),
        (2..9u16).prop_map(Change::TakeIf),
        (key.clone(), any::<bool>()).prop_map(|(key, back)| Change::SplitOff(key, back)),
        (key.clone(), key, any::<u8>()).prop_map(|(from, to, by)| Change::Add(from, to, by)),
    ]
}

fn apply(change: &Change, ours: &mut SortedMap<u16, Value>, theirs: &mut BTreeMap<u16, Value>) {
    match *change {
        Change::Insert(key, value) => {
            assert_eq!(ours.insert(key, [value; 7]), theirs.insert(key, [value; 7]))
        }
        Change::InsertRun(from, count) => {
            ours.extend((from..from + count).map(|key| (key, [0; 7])));
            theirs.extend((from..from + count).map(|key| (key, [0; 7])));
        }
        Change::Remove(key) => assert_eq!(ours.remove(&key), theirs.remove(&key)),
        Change::RemoveRun(from, count) => {
            for key in from..from + count {
                assert_eq!(ours.remove_entry(&key), theirs.remove_entry(&key));
            }
        }
        Change::Entry(key, value) => {
            *ours.entry(key).and_modify(|old| old[1] = 1).or_default() = [value; 7];
            *theirs.entry(key).and_modify(|old| old[1] = 1).or_default() = [value; 7];
        }
        Change::TakeEntry(key) => {
            let taken = match ours.entry(key) {
                Entry::Occupied(entry) => Some(entry.remove()),
                Entry::Vacant(_) => None,
            };
            assert_eq!(taken, theirs.remove(&key));
        }
        Change::PopFirst => assert_eq!(ours.pop_first(), theirs.pop_first()),
        Change::PopLast => assert_eq!(ours.pop_last(), theirs.pop_last()),
        Change::Retain(part) => {
            ours.retain(|key, _| key % part != 0);
            theirs.retain(|key, _| key % part != 0);
        }
        Change::TakeIf(part) => {
            let taken = ours.take_if(|key, _| key % part == 0);
            assert!(taken.eq(theirs.extract_if(.., |key, _| key % part == 0)));
        }
        Change::SplitOff(key, back) => {
            let (mut our_rest, mut their_rest) = (ours.split_off(&key), theirs.split_off(&key));
            assert!(our_rest.iter().eq(&their_rest));
            assert_eq!(our_rest.len(), their_rest.len());
            if back {
                ours.append(&mut our_rest);
                theirs.append(&mut their_rest);
            }
        }
        Change::Add(from, to, by) => {
            ours.range_mut(from..to.max(from)).for_each(|(_, value)| value[0] = value[0].wrapping_add(by));
            theirs.range_mut(from..to.max(from)).for_each(|(_, value)| value[0] = value[0].wrapping_add(by));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn map_behaves_like_btree_map(
        changes in proptest::collection::vec(change(), 1..40),
        from in 0..1300u16,
        to in 0..1300u16,
    ) {
        let (mut ours, mut theirs) = (SortedMap::new(), BTreeMap::new());
        for change in &changes {
            apply(change, &mut ours, &mut theirs);
            prop_assert!(ours.iter().eq(&theirs), "after {change:?}");
            prop_assert_eq!(ours.len(), theirs.len());
            prop_assert_eq!(ours.first_key_value(), theirs.first_key_value());
            prop_assert_eq!(ours.last_key_value(), theirs.last_key_value());
        }
        prop_assert!(ours.iter().rev().eq(theirs.iter().rev()));
        prop_assert!(ours.iter_mut().rev().eq(theirs.iter_mut().rev()));
        prop_assert_eq!(ours.iter().len(), theirs.len());
        prop_assert_eq!(ours.get(&from), theirs.get(&from));

        let to = to.max(from);
        prop_assert!(ours.range(from..to).eq(theirs.range(from..to)));
        prop_assert_eq!(ours.range(from..to).len(), theirs.range(from..to).count());
        prop_assert!(ours.range(from..=to).rev().eq(theirs.range(from..=to).rev()));
        prop_assert!(ours.range_mut(..to).rev().eq(theirs.range_mut(..to).rev()));
        prop_assert!(ours.range_mut(from..).eq(theirs.range_mut(from..)));

        // Iterate from both ends alternately.
        let (mut our_ends, mut their_ends) = (ours.clone().into_iter(), theirs.clone().into_iter());
        while let Some(entry) = their_ends.next() {
            prop_assert_eq!(our_ends.next(), Some(entry));
            prop_assert_eq!(our_ends.next_back(), their_ends.next_back());
        }
        prop_assert_eq!(our_ends.next(), None);
    }

    #[test]
    fn set_operations_match_btree_set(
        left in proptest::collection::btree_set(0..300u16, 0..200),
        right in proptest::collection::btree_set(0..300u16, 0..200),
    ) {
        let ours = |set: &BTreeSet<u16>| set.iter().copied().collect::<SortedSet<u16>>();
        let (a, b) = (ours(&left), ours(&right));
        prop_assert!(a.difference(&b).eq(left.difference(&right)));
        prop_assert!(a.intersection(&b).eq(left.intersection(&right)));
        prop_assert_eq!(a.is_subset(&b), left.is_subset(&right));
        prop_assert_eq!(a.is_disjoint(&b), left.is_disjoint(&right));
        prop_assert_eq!(a.cmp(&b), left.cmp(&right));
        prop_assert_eq!(a == b, left == right);
        prop_assert_eq!(format!("{a:?}"), format!("{left:?}"));
    }
}

#[test]
fn reversed_range_is_empty() {
    let mut map: SortedMap<u16, u16> = (0..1000).map(|key| (key, key)).collect();
    #[expect(clippy::reversed_empty_ranges, reason = "the reversed range is what is being tested")]
    let range = 700..100;
    assert_eq!(map.range(range.clone()).next(), None);
    assert_eq!(map.range(range.clone()).len(), 0);
    assert_eq!(map.range_mut(range).next(), None);
}
