//! Checks the comparison of headers and order with a simulated relay. How a run is constructed
//! determines whether it differs, so no test compares outputs itself.

use proptest::prelude::*;
use proptest::sample::Index;

use crate::evidence::Evidence;
use crate::service::{
    Delivery, Expectation, Header, Input, Output, Position, Record, ServiceState, TopicOutput,
};
use crate::verdict::{Declarations, decide_alone};
use crate::{Class, Detail, Options, SideEffectKind};

const PARTITIONS: u8 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Order {
    key: u8,
    partition: u8,
}

/// What an output's value shows of its order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Id {
    Copied,
    /// The id has a prefix, so the input of an output is unknown.
    Derived,
    /// Many outputs are equal.
    Absent,
}

/// A relay that handles each input partition in order. It keeps the keys.
#[derive(Debug, Clone)]
struct Relay {
    orders: Vec<Order>,
    id: Id,
}

/// A step of a consumer: it goes back by some records in a partition, and then handles one.
#[derive(Debug, Clone, Copy)]
struct Poll {
    partition: u8,
    rewind: usize,
}

fn header(name: &str, value: impl ToString) -> Header {
    Header { name: name.to_owned(), value: Some(value.to_string()) }
}

fn position(topic: &str, partition: u8, offset: usize) -> Position {
    Position { topic: topic.to_owned(), partition: partition.into(), offset: offset.try_into().unwrap() }
}

impl Relay {
    fn as_fed(&self) -> Vec<usize> {
        (0..self.orders.len()).collect()
    }

    /// Returns the orders as a consumer gets them in these polls, and then all remaining ones.
    fn consume(&self, polls: &[Poll]) -> Vec<usize> {
        let mut handled = Vec::new();
        let mut offsets = [0_usize; PARTITIONS as usize];
        let rest = self.orders.iter().map(|order| Poll { partition: order.partition, rewind: 0 });
        for Poll { partition, rewind } in polls.iter().copied().chain(rest) {
            let offset = &mut offsets[usize::from(partition)];
            *offset = offset.saturating_sub(rewind);
            let mut log =
                self.as_fed().into_iter().filter(|order| self.orders[*order].partition == partition);
            if let Some(order) = log.nth(*offset) {
                handled.push(order);
                *offset += 1;
            }
        }
        handled
    }

    /// Returns the state after the run with this number has written these orders.
    fn state(&self, written: &[usize], run: usize) -> ServiceState {
        let mut state = ServiceState { is_fed: true, ..ServiceState::default() };
        for (order, Order { key, partition }) in self.orders.iter().enumerate() {
            let record = Record {
                key: Some(format!("k{key}")),
                value: Some(format!(r#"{{"order": {order}}}"#)),
                headers: Vec::new(),
                position: Some(position("in", *partition, order)),
            };
            state.inputs.push(Input { place: String::new(), record, delivery: Delivery::Written });
        }
        let mut records = Vec::new();
        for (offset, &order) in written.iter().enumerate() {
            let value = match self.id {
                Id::Copied => format!(r#"{{"order": {order}, "at": "{run}:{offset}"}}"#),
                Id::Derived => format!("INV-{order}"),
                Id::Absent => format!("status-{}", order % 2),
            };
            let mut headers = vec![header("tenant", order % 3), header("trace", format!("{run}-{offset}"))];
            headers.extend((run != 1 && offset % run == 0).then(|| header("sampled", true)));
            headers.rotate_left(run % 2);
            let key = self.orders[order].key;
            let position = Some(position("out", key % 2, offset));
            records.push(Record { key: Some(format!("k{key}")), value: Some(value), headers, position });
        }
        state.output = Output::from([("out".to_owned(), TopicOutput { records, is_compacted: false })]);
        state
    }

    /// Returns the side effects of a run, given the second run without faults. Asserts that exactly
    /// those fail the run that `--require-same` names, unless a record's `tenant` is not its own.
    fn side_effects(&self, second: &[usize], state: &ServiceState, ignored: &[&str]) -> Vec<SideEffectKind> {
        let tenants = [0, 1, 2].map(|tenant| header("tenant", tenant));
        let has_tenant = |record: &Record| record.headers.iter().any(|header| tenants.contains(header));
        let is_broken = !ignored.contains(&"tenant") && !state.output["out"].records.iter().all(has_tenant);
        let (first, second) = (self.state(&self.as_fed(), 1), self.state(second, 2));
        let mut kinds = Vec::new();
        for (required, failing) in [
            (Some(Detail::Order), Some(SideEffectKind::Reordering)),
            (Some(Detail::Headers), Some(SideEffectKind::ChangedHeaders)),
            (None, None),
        ] {
            let mut options = Options::default();
            options.comparison.required.extend(required);
            options.comparison.ignored_headers.extend(ignored.iter().map(|name| (*name).to_owned()));
            let assessment = Expectation::learn(&first, &second, &options).assess(state);
            kinds = assessment.side_effects().iter().map(|effect| effect.kind).collect();
            let evidence =
                Evidence { has_fired: true, service: Some(assessment.evidence), ..Evidence::default() };
            let conclusion = decide_alone(&evidence, &Declarations::of(&options));
            let must_fail = is_broken || failing.is_some_and(|kind| kinds.contains(&kind));
            assert_eq!(conclusion.verdict.exit_code(), u8::from(must_fail));
            assert_eq!(conclusion.class == Some(Class::Changed), must_fail);
        }
        kinds
    }

    /// Returns two orders with the same key and partition. There are more orders than combinations.
    fn ordered_pair(&self, choice: Index) -> [usize; 2] {
        let mut pairs = Vec::new();
        for later in self.as_fed() {
            let earlier = (0..later).filter(|earlier| self.orders[*earlier] == self.orders[later]);
            pairs.extend(earlier.map(|earlier| [earlier, later]));
        }
        *choice.get(&pairs)
    }
}

/// Holds back an order until a later one has been written.
fn delay(mut written: Vec<usize>, [earlier, later]: [usize; 2]) -> Vec<usize> {
    written.retain(|order| *order != earlier);
    let place = written.iter().position(|order| *order == later).unwrap();
    written.insert(place + 1, earlier);
    written
}

/// Generates relays. If `spreads_keys`, a key is fed from several partitions.
fn relay(id: Id, spreads_keys: bool) -> impl Strategy<Value = Relay> {
    let order = (0..PARTITIONS, 0..PARTITIONS).prop_map(move |(key, partition)| Order {
        key,
        partition: if spreads_keys { partition } else { key / 2 },
    });
    prop::collection::vec(order, 10..16).prop_map(move |orders| Relay { orders, id })
}

fn any_relay() -> impl Strategy<Value = Relay> {
    let id = prop::sample::select(&[Id::Copied, Id::Derived, Id::Absent][..]);
    (id, any::<bool>()).prop_flat_map(|(id, spreads_keys)| relay(id, spreads_keys))
}

/// Generates relays whose outputs show which partition they are from.
fn traceable_relay() -> impl Strategy<Value = Relay> {
    prop_oneof![relay(Id::Copied, true), relay(Id::Copied, false), relay(Id::Derived, false)]
}

fn polls(max_rewind: usize) -> impl Strategy<Value = Vec<Poll>> {
    let rewind = prop_oneof![4 => Just(0), 1 => 0..=max_rewind];
    let poll = (0..PARTITIONS, rewind).prop_map(|(partition, rewind)| Poll { partition, rewind });
    prop_oneof![1 => Just(Vec::new()), 3 => prop::collection::vec(poll, 0..24)]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn redelivery_and_interleaving_change_nothing(relay in any_relay(), second in polls(0), third in polls(4)) {
        let state = relay.state(&relay.consume(&third), 3);
        prop_assert_eq!(relay.side_effects(&relay.consume(&second), &state, &[]), []);
    }

    #[test]
    fn overtaken_record_is_reported(relay in traceable_relay(), second in polls(0), third in polls(4), pair: Index) {
        let state = relay.state(&delay(relay.consume(&third), relay.ordered_pair(pair)), 3);
        prop_assert_eq!(relay.side_effects(&relay.consume(&second), &state, &[]), [SideEffectKind::Reordering]);
    }

    #[test]
    fn order_that_varies_without_faults_is_not_compared(relay in any_relay(), pair: Index) {
        let delayed = delay(relay.as_fed(), relay.ordered_pair(pair));
        prop_assert_eq!(relay.side_effects(&delayed, &relay.state(&delayed, 3), &[]), []);
    }

    #[test]
    fn keys_may_overtake_each_other(relay in any_relay()) {
        let mut written = relay.as_fed();
        written.sort_by_key(|order| relay.orders[*order].key);
        prop_assert_eq!(relay.side_effects(&relay.as_fed(), &relay.state(&written, 3), &[]), []);
    }

    #[test]
    fn record_in_an_added_partition_may_be_overtaken(relay in any_relay(), pair: Index) {
        let (pair, mut enlarged) = (relay.ordered_pair(pair), relay.clone());
        enlarged.orders[pair[0]].partition = PARTITIONS;
        let state = enlarged.state(&delay(relay.as_fed(), pair), 3);
        prop_assert_eq!(relay.side_effects(&relay.as_fed(), &state, &[]), []);
    }

    #[test]
    fn changed_header_is_reported_unless_it_is_ignored(
        relay in any_relay(),
        second in polls(0),
        third in polls(4),
        record: Index,
        (name, value) in prop::sample::select(&[("tenant", None), ("trace", None), ("tenant", Some(7)), ("retry", Some(1))][..]),
    ) {
        let (second, mut state) = (relay.consume(&second), relay.state(&relay.consume(&third), 3));
        let headers = &mut record.get_mut(&mut state.output.get_mut("out").unwrap().records).headers;
        headers.retain(|header| header.name != name);
        headers.extend(value.map(|value| header(name, value)));
        prop_assert_eq!(relay.side_effects(&second, &state, &["other"]), [SideEffectKind::ChangedHeaders]);
        prop_assert_eq!(relay.side_effects(&second, &state, &[name]), []);
    }
}
