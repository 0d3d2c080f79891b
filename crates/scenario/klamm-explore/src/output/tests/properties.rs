//! Checks the verdicts for generated outputs with dropped, changed, copied and reordered records.

use proptest::prelude::*;
use proptest::sample::Index;

use crate::Class;
use crate::evidence::Evidence;
use crate::options::Options;
use crate::service::{Expectation, Input, Output, Record, ServiceState, TopicOutput};
use crate::verdict::{Declarations, decide_alone};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    FlatJson,
    NestedJson,
    Text,
}

/// What a record shows of its order's id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Id {
    Copied,
    Renamed,
    /// With a prefix, so that it is no value of the input.
    Derived,
    Absent,
}

/// A service that writes one record for each order.
#[derive(Debug, Clone)]
struct Service {
    format: Format,
    id: Id,
    /// The ids of the orders: small integers from 1, or others.
    orders: Vec<String>,
    has_counter: bool,
    has_timestamp: bool,
    has_generated_id: bool,
}

/// The processing of an order.
#[derive(Debug, Clone, Copy)]
struct Item {
    order: usize,
    /// Whether its amount is wrong.
    is_changed: bool,
}

impl Service {
    fn inputs(&self) -> Vec<Input> {
        let input = |(offset, order): (usize, &String)| Input {
            place: format!("in-0 offset {offset}"),
            delivery: crate::service::Delivery::Written,
            record: Record {
                value: Some(format!(r#"{{"order": {order}, "count": {}}}"#, offset % 2 + 1)),
                ..Record::default()
            },
        };
        self.orders.iter().enumerate().map(input).collect()
    }

    /// Returns the record for the item at this position of a run.
    fn record(&self, item: Item, position: usize, run: usize) -> Record {
        let order = &self.orders[item.order];
        let mut fields = vec![("amount", (item.order % 2 + 1 + usize::from(item.is_changed)).to_string())];
        match self.id {
            Id::Copied => fields.push(("order", order.clone())),
            Id::Renamed => fields.push(("source", order.clone())),
            Id::Derived => fields.push(("invoice", format!("\"INV-{}\"", order.trim_matches('"')))),
            Id::Absent => {}
        }
        fields.extend(self.has_counter.then(|| ("number", (position + 1).to_string())));
        fields.extend(
            self.has_timestamp.then(|| ("at", (1_700_000_000 + run * 100 + position / 2).to_string())),
        );
        fields
            .extend(self.has_generated_id.then(|| ("id", format!("\"{:x}-{run}\"", position * 7919 + run))));
        let members =
            Vec::from_iter(fields.iter().map(|(name, value)| format!("\"{name}\": {value}"))).join(", ");
        let value = match self.format {
            Format::FlatJson => format!("{{{members}}}"),
            Format::NestedJson => format!(r#"{{"type": "paid", "events": [{{"data": {{{members}}}}}]}}"#),
            Format::Text => {
                Vec::from_iter(fields.iter().map(|(name, value)| format!("{name}={value}"))).join(" ")
            }
        };
        Record { value: Some(value), ..Record::default() }
    }

    fn records(&self, items: &[Item], run: usize) -> Vec<Record> {
        items.iter().enumerate().map(|(position, item)| self.record(*item, position, run)).collect()
    }

    fn state(&self, records: Vec<Record>) -> ServiceState {
        let output = Output::from([("out".to_owned(), TopicOutput { records, is_compacted: false })]);
        ServiceState { inputs: self.inputs(), is_fed: true, output, ..ServiceState::default() }
    }

    /// Returns whether a field identifies the records, and no counter can be mistaken for it.
    fn is_identified(&self) -> bool {
        let has_name = self.id == Id::Copied && self.format != Format::Text;
        let counter_looks_like_id = self.has_counter && self.orders[0] == "1";
        self.id != Id::Absent && (has_name || !counter_looks_like_id)
    }
}

/// A service with its two runs without faults. Its partitions may interleave differently in them.
#[derive(Debug, Clone)]
struct Explored {
    service: Service,
    first: Vec<Item>,
    second: Vec<Item>,
    /// The order of a third run.
    third: Vec<Item>,
}

/// The result of an exploration with one fault.
#[derive(Debug)]
struct Verdict {
    exit_code: u8,
    class: Option<Class>,
    clause: String,
}

impl Explored {
    fn judge(&self, records: Vec<Record>, options: &Options) -> Verdict {
        let service = &self.service;
        let (first, second) =
            (service.state(service.records(&self.first, 1)), service.state(service.records(&self.second, 2)));
        let (expectation, state) = (Expectation::learn(&first, &second, options), service.state(records));
        let assessment = expectation.assess(&state);
        let evidence =
            Evidence { has_fired: true, service: Some(assessment.evidence.clone()), ..Evidence::default() };
        let conclusion = decide_alone(&evidence, &Declarations::of(options));
        let exit_code = match conclusion.verdict.exit_code() {
            0 if !expectation.output.gaps.is_empty() => 2,
            code => code,
        };
        let clause = conclusion.class.and_then(|class| assessment.describe(class)).unwrap_or_default();
        Verdict { exit_code, class: conclusion.class, clause }
    }

    /// Returns the third run's items, with further copies of some.
    fn with_duplicates(&self, duplicates: &[(Index, Index)]) -> Vec<Item> {
        let mut items = self.third.clone();
        for (source, target) in duplicates {
            items.insert(target.index(items.len() + 1), *source.get(&items));
        }
        items
    }
}

fn any_service() -> impl Strategy<Value = Service> {
    let format = prop::sample::select(&[Format::FlatJson, Format::NestedJson, Format::Text][..]);
    let id = prop::sample::select(&[Id::Copied, Id::Renamed, Id::Derived, Id::Absent][..]);
    (format, id, 3..13_usize, 0..4, any::<[bool; 3]>()).prop_map(|(format, id, count, kind, flags)| {
        let order = |number: usize| match kind {
            0 => number.to_string(),
            1 => (1000 + number).to_string(),
            2 => (100 + number * number).to_string(),
            _ => format!("\"order-{number}\""),
        };
        let [has_counter, has_timestamp, has_generated_id] = flags;
        Service {
            format,
            id,
            orders: (1..=count).map(order).collect(),
            has_counter,
            has_timestamp,
            has_generated_id,
        }
    })
}

fn any_exploration() -> impl Strategy<Value = Explored> {
    any_service().prop_flat_map(|service| {
        let items =
            Just(Vec::from_iter((0..service.orders.len()).map(|order| Item { order, is_changed: false })));
        let run = || prop_oneof![items.clone(), items.clone().prop_shuffle()];
        (run(), run(), run()).prop_map(move |(first, second, third)| Explored {
            service: service.clone(),
            first,
            second,
            third,
        })
    })
}

fn any_duplicates() -> impl Strategy<Value = Vec<(Index, Index)>> {
    prop::collection::vec(any::<(Index, Index)>(), 0..4)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn dropped_record_never_passes(explored in any_exploration(), dropped: Index, duplicates in any_duplicates()) {
        let service = &explored.service;
        let order = dropped.index(service.orders.len());
        // Without an id, another order's duplicate can be the very record that was dropped.
        let mut items = explored.with_duplicates(if service.id == Id::Absent { &[] } else { &duplicates });
        items.retain(|item| item.order != order);
        let verdict = explored.judge(service.records(&items, 3), &Options::default());
        prop_assert_ne!(verdict.exit_code, 0);
        if service.is_identified() {
            let position = explored.first.iter().position(|item| item.order == order).unwrap();
            let record = service.record(explored.first[position], position, 1).value.unwrap();
            prop_assert_eq!((verdict.exit_code, verdict.class), (1, Some(Class::Lost)));
            let start = format!("{} never reached out", crate::text::truncate(&record, 100));
            prop_assert!(verdict.clause.starts_with(&start), "{}", verdict.clause);
            let is_placed = verdict.clause.ends_with(&format!(" in-0 offset {order}."));
            prop_assert!(is_placed || service.id == Id::Derived, "{}", verdict.clause);
        }
    }

    #[test]
    fn changed_record_never_passes(explored in any_exploration(), changed: Index, duplicates in any_duplicates()) {
        let service = &explored.service;
        let mut items = explored.with_duplicates(if service.id == Id::Absent { &[] } else { &duplicates });
        changed.get_mut(&mut items).is_changed = true;
        let verdict = explored.judge(service.records(&items, 3), &Options::default());
        prop_assert_ne!(verdict.exit_code, 0);
        if service.is_identified() {
            prop_assert_eq!((verdict.exit_code, verdict.class), (1, Some(Class::Changed)));
        }
    }

    /// The records are written again, with new timestamps and generated ids. A counter then gets
    /// other values, so the user must ignore it.
    #[test]
    fn records_that_are_processed_again_pass(explored in any_exploration(), duplicates in any_duplicates()) {
        let service = &explored.service;
        prop_assume!(service.id != Id::Absent);
        let mut options = Options::default();
        let counter = if service.format == Format::Text { "value#6" } else { "*number" };
        options.comparison.ignored_fields.extend(service.has_counter.then(|| counter.parse().unwrap()));
        let verdict = explored.judge(service.records(&explored.with_duplicates(&duplicates), 3), &options);
        prop_assert_eq!((verdict.exit_code, verdict.class), (0, (!duplicates.is_empty()).then_some(Class::Duplicate)));
    }

    /// The producer retries, which copies and reorders finished records with their counters.
    #[test]
    fn records_that_are_sent_again_pass(explored in any_exploration(), duplicates in any_duplicates(), first: Index) {
        let service = &explored.service;
        prop_assume!(service.is_identified());
        let mut records = service.records(&explored.first, 3);
        for (source, target) in &duplicates {
            records.insert(target.index(records.len() + 1), source.get(&records).clone());
        }
        let first = first.index(records.len());
        records.rotate_left(first);
        prop_assert_eq!(explored.judge(records, &Options::default()).exit_code, 0);
    }
}
