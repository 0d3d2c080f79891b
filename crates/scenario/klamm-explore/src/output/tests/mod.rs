//! Examples of outputs, and how they compare.

mod detail_properties;
mod properties;

use super::*;
use crate::service::{Delivery, TopicOutput};

/// Returns a record that is written as `VALUE` or `KEY>VALUE`. The value `null` is a tombstone.
fn record(text: &str) -> Record {
    let (key, value) =
        text.split_once('>').map_or((None, text), |(key, value)| (Some(key.to_owned()), value));
    Record { key, value: (value != "null").then(|| value.replace('\'', "\"")), ..Record::default() }
}

pub(crate) fn output(topics: &[(&str, &[&str])]) -> Output {
    let topic = |texts: &[&str]| TopicOutput {
        records: texts.iter().map(|text| record(text)).collect(),
        is_compacted: false,
    };
    topics.iter().map(|(name, texts)| ((*name).to_owned(), topic(texts))).collect()
}

pub(crate) fn inputs(texts: &[&str]) -> Vec<Input> {
    let input = |(offset, text): (usize, &&str)| Input {
        place: format!("in-0 offset {offset}"),
        record: record(text),
        delivery: Delivery::Written,
    };
    texts.iter().enumerate().map(input).collect()
}

const ORDERS: [&str; 3] = ["{'order':1}", "{'order':2}", "{'order':3}"];
const LETTERS: [&str; 3] = ["a", "b", "c"];

/// Returns the comparison that these options declare.
fn declare(options: &str) -> Comparison {
    let mut comparison = Comparison::default();
    for pair in Vec::from_iter(options.split_whitespace()).chunks(2) {
        match pair[0] {
            "--id-field" => comparison.id_fields.push(pair[1].parse().unwrap()),
            "--ignore-field" => comparison.ignored_fields.push(pair[1].parse().unwrap()),
            "--last-per-key" => comparison.last_per_key.push(pair[1].to_owned()),
            _ => comparison.ignored_topics.push(pair[1].to_owned()),
        }
    }
    comparison
}

fn learn(fed: &[&str], first: &[&str], second: &[&str], options: &str) -> ExpectedOutput {
    ExpectedOutput::learn(
        [&output(&[("out", first)]), &output(&[("out", second)])],
        &inputs(fed),
        &declare(options),
    )
}

fn expect(fed: &[&str], records: &[&str]) -> ExpectedOutput {
    learn(fed, records, records, "")
}

/// Returns the clause about the most serious difference, and the suggested options.
fn compare_all(expected: &ExpectedOutput, topics: &[(&str, &[&str])]) -> String {
    let difference = expected.compare(&output(topics));
    let clause = (difference.describe_missing(&expected.inputs, true))
        .or_else(|| difference.describe_changes())
        .or_else(|| difference.describe_duplicates());
    let options = difference.suggestions.into_iter().flat_map(|suggestion| suggestion.arguments);
    Vec::from_iter(clause.into_iter().chain(options)).join(" ").replace('"', "'")
}

fn compare(expected: &ExpectedOutput, records: &[&str]) -> String {
    compare_all(expected, &[("out", records)])
}

#[test]
fn fields_that_differ_without_faults_are_ignored_and_named() {
    let expected = learn(
        &LETTERS,
        &["{'id':'a','at':1}", "{'id':'b','at':2}"],
        &["{'id':'b','at':3}", "{'at':4,'id':'a'}"],
        "",
    );
    let note = "Compared with two runs without faults: 2 records in out, identified by value.id. Ignored, because \
                they differ between those runs: value.at.";
    assert_eq!((&expected.notes[..], &expected.gaps[..]), (&[note.to_owned()][..], &[][..]));
    assert_eq!(compare(&expected, &["{'id':'b','at':8}", "{'id':'a','at':9}"]), "");
    assert_eq!(
        compare(&expected, &["{'id':'a','at':8}", "{'id':'a','at':9}"]),
        "{'id':'b','at':2} never reached out, although the service had moved past in-0 offset 1."
    );
}

#[test]
fn counter_with_the_values_of_the_id_does_not_hide_which_record_is_lost() {
    let numbered = ["{'order':1,'n':1}", "{'order':2,'n':2}", "{'order':3,'n':3}"];
    let expected = expect(&ORDERS, &numbered);
    let lost = "{'order':2,'n':2} never reached out, although the service had moved past in-0 offset 1.";
    assert_eq!(compare(&expected, &["{'order':1,'n':1}", "{'order':3,'n':2}"]), lost);
    assert_eq!(compare(&expected, &["{'order':1,'n':1}", "{'order':1,'n':2}", "{'order':3,'n':3}"]), lost);

    let renumbered = ["{'order':1,'n':1}", "{'order':1,'n':2}", "{'order':2,'n':3}", "{'order':3,'n':4}"];
    assert_eq!(
        compare(&expected, &renumbered),
        "out had {'order':1,'n':2} instead of {'order':1,'n':1}, and 2 more changed records. --ignore-field out=value.n"
    );
    for option in ["--ignore-field n", "--ignore-field o*=value.n"] {
        let expected = learn(&ORDERS, &numbered, &numbered, option);
        assert_eq!(compare(&expected, &renumbered), "out had {'order':1,'n':2} once too often.");
    }
    let of_other_topic = learn(&ORDERS, &numbered, &numbered, "--ignore-field other=n");
    assert!(compare(&of_other_topic, &renumbered).contains("instead of"));
}

#[test]
fn fields_that_contradict_each_other_identify_nothing_until_one_is_named() {
    let (usual, actual) = (["1|1", "2|2", "3|3"], ["1|1", "2|3"]);
    assert_eq!(
        compare(&expect(&ORDERS, &usual), &actual),
        "out lacked 2|2 and 1 more, and had 2|3. --id-field out=FIELD"
    );
    assert_eq!(
        compare(&learn(&ORDERS, &usual, &usual, "--id-field out=value#2"), &actual),
        "2|2 never reached out, although the service had moved past in-0 offset 1."
    );
    for option in ["--id-field out=typo", "--id-field out=value#1"] {
        let gaps = learn(&ORDERS, &["x 1", "x 2"], &["x 1", "x 2"], option).gaps;
        assert!(
            gaps[0].contains("--id-field names no fields") && gaps[0].contains("value#1, value#2"),
            "{gaps:?}"
        );
    }
}

#[test]
fn identity_prefers_the_input_and_is_never_a_plain_counter() {
    let identity = |fed: &[&str], records: &[&str], options: &str| {
        let note = learn(fed, records, records, options).notes.remove(0);
        note.split_once("in out, ").unwrap().1.to_owned()
    };
    assert_eq!(identity(&LETTERS, &["1 a x", "2 b y"], ""), "identified by value#2.");
    assert_eq!(identity(&LETTERS, &["1 INV-a", "2 INV-b"], ""), "identified by value#2.");
    assert_eq!(identity(&LETTERS, &["10", "30"], ""), "identified by value.");
    assert_eq!(identity(&["7", "8"], &["7 x", "8 y"], ""), "identified by value#1.");
    assert_eq!(identity(&LETTERS, &["2 x", "1 x"], ""), "which no field identifies.");
    assert_eq!(identity(&["1 x", "2 y"], &["1 x", "2 y"], ""), "identified by value#2.");
    assert_eq!(
        identity(&ORDERS, &["{'a':{'order':1},'n':1}", "{'a':{'order':2},'n':2}"], ""),
        "identified by value.a.order."
    );
    assert_eq!(identity(&LETTERS, &["k>a", "l>b"], ""), "identified by value.");
    assert_eq!(identity(&LETTERS, &["k>a", "l>b"], "--last-per-key out"), "identified by key.");
    assert_eq!(identity(&LETTERS, &["k>a", "l>b"], "--id-field absent"), "identified by value.");
    assert_eq!(
        identity(&LETTERS, &["a x", "a y", "b x"], "--id-field value"),
        "identified by value#1 and value#2."
    );
}

#[test]
fn record_with_other_values_is_changed_and_not_a_duplicate() {
    let usual = ["{'order':1,'sum':100}", "{'order':2,'sum':300}"];
    let expected = expect(&ORDERS, &usual);
    for (second, field) in [
        ("{'order':2,'sum':100}", "sum"),
        ("{'order':2,'sum':'300'}", "sum"),
        ("{'order':2}", "sum"),
        ("{'order':2,'sum':300,'errors':[]}", "errors"),
        ("{'order':2,'sum':300,'more':{}}", "more"),
    ] {
        let clause = format!("out had {second} instead of {}. --ignore-field out=value.{field}", usual[1]);
        assert_eq!(compare(&expected, &[usual[0], second]), clause);
        assert_eq!(compare(&expected, &[usual[0], usual[1], second]), clause);
    }
    assert_eq!(
        compare(&expected, &[usual[0], usual[1], "x"]),
        "out had x, which no run without faults wrote."
    );
    assert_eq!(
        compare(&expected, &[usual[1], usual[0], usual[1]]),
        format!("out had {} once too often.", usual[1])
    );
}

#[test]
fn elements_of_an_array_are_fields_of_their_own() {
    let expected = learn(&LETTERS, &["['a',1]"], &["['a',2]"], "");
    assert!(expected.notes[0].ends_with("those runs: value[1]."), "{:?}", expected.notes);
}

#[test]
fn field_is_copied_from_the_input_field_with_its_name() {
    let fed = ["{'also':2,'id':1}", "{'also':1,'id':2}"];
    assert!(compare(&expect(&fed, &["{'id':1}", "{'id':2}"]), &["{'id':1}"]).ends_with("in-0 offset 1."));
}

#[test]
fn members_with_the_same_path_are_both_compared() {
    let expected = expect(&LETTERS, &["{'a':{'b':1},'a.b':2}"]);
    assert_ne!(compare(&expected, &["{'a':{'b':9},'a.b':2}"]), "");
}

#[test]
fn counter_that_moves_between_records_must_keep_its_values() {
    let expected = learn(&LETTERS, &["1|a", "2|b", "3|c"], &["1|b", "2|a", "3|c"], "");
    assert_eq!(compare(&expected, &["1|c", "2|a", "3|a", "4|b"]), "out had 3|a once too often.");
    assert_eq!(
        compare(&expected, &["1|c", "1|a", "2|b"]),
        "out had other values instead of value#1 = 3. --ignore-field out=value#1"
    );
    assert_eq!(
        compare_all(&expected, &[("out", &["1|a", "2|b"]), ("dead", &["c"])]),
        "1 dead letter went to dead instead of out: c."
    );
}

#[test]
fn only_a_record_with_the_whole_input_is_a_dead_letter() {
    let fed = ["{'order':1,'item':'x'}", "{'order':2,'item':'y'}"];
    let expected = expect(&fed, &["{'order':1}", "{'order':2}"]);
    let with_letter = |letter| compare_all(&expected, &[("out", &["{'order':1}"]), ("dead", &[letter])]);
    for letter in [
        fed[1],
        "failed: {'order':2,'item':'y'}",
        "{'error':'timeout','record':{'item':'y', 'order':2}}",
        r"{'record':'{\'item\':\'y\', \'order\':2}'}",
    ] {
        assert_eq!(with_letter(letter), format!("1 dead letter went to dead instead of out: {letter}."));
    }
    for letter in
        [fed[0], "{'order':2}", "{'attempts':2,'item':'y'}", "{'order':2,'old':{'item':'y'}}", "null"]
    {
        assert!(with_letter(letter).starts_with("{'order':2} never reached out"), "{letter}");
    }

    let expected = expect(&["7", "9"], &["7", "9"]);
    let with_letter = |letter| compare_all(&expected, &[("out", &["7"]), ("dead", &[letter])]);
    assert!(with_letter("{'record':'9'}").starts_with("1 dead letter went to dead"));
    assert!(with_letter("{'attempts':9}").starts_with("9 never reached"));
}

#[test]
fn unexpected_topic_is_a_change_unless_it_is_ignored() {
    let actual: [(&str, &[&str]); 2] = [("out", &LETTERS), ("alerts", &["slow", "null"])];
    assert_eq!(
        compare_all(&expect(&LETTERS, &LETTERS), &actual),
        "alerts had slow and 1 more, which no run without faults wrote. --ignore-topic alerts"
    );
    assert_eq!(compare_all(&learn(&LETTERS, &LETTERS, &LETTERS, "--ignore-topic al*"), &actual), "");

    let usual = output(&actual);
    let expected = ExpectedOutput::learn([&usual, &usual], &inputs(&LETTERS), &Comparison::default());
    let with_alerts = |alerts| compare_all(&expected, &[("out", &LETTERS), ("alerts", alerts)]);
    assert!(with_alerts(&["slow", "null", "x"]).ends_with("--ignore-topic alerts"));
    assert!(with_alerts(&["slow"]).ends_with("the service had moved past all of its input."));
}

#[test]
fn aggregation_is_compared_by_its_last_records_if_that_is_declared() {
    let (updates, merged) = (["k>1", "l>1", "k>2", "a", "b"], ["l>1", "k>2", "a", "b"]);
    assert!(compare(&expect(&LETTERS, &updates), &merged).ends_with("--last-per-key out"));
    assert!(!compare(&expect(&LETTERS, &updates), &merged[1..]).contains("--last-per-key"));
    let gaps = learn(&LETTERS, &updates, &merged, "").gaps;
    assert!(gaps[0].contains("wrote 5 and 4 records. Pass --last-per-key out if"), "{gaps:?}");

    let declared = learn(&LETTERS, &updates, &merged, "--last-per-key out");
    let mut compacted = output(&[("out", &updates)]);
    compacted.values_mut().for_each(|topic| topic.is_compacted = true);
    for expected in [declared, ExpectedOutput::learn([&compacted, &compacted], &[], &Comparison::default())] {
        assert_eq!(compare(&expected, &["k>5", "k>2", "l>1", "a", "b"]), "");
        assert_ne!(compare(&expected, &["k>2", "k>3", "l>1", "a", "b"]), "");
        assert!(compare(&expected, &["k>2", "l>1", "b"]).starts_with("a never reached"));
    }
}

#[test]
fn output_that_cannot_be_compared_is_a_gap_with_an_option() {
    for (first, second, reason, option) in [
        (&["a", "b"][..], &["a", "b", "c"][..], "wrote 2 and 3 records", "--ignore-topic out"),
        (&["k>x", "l>y"], &["k>y", "l>x"], "combined its values differently", "--id-field out=FIELD"),
        (&["1 1", "2 2"], &["1 2", "2 1"], "combined its values differently", "--id-field out=FIELD"),
        (&["x 1", "x 2", "y 3"], &["x 4", "x 5", "y 6"], "were only counted", "--ignore-field 'out=value#2'"),
        (&["17"], &["18"], "were only counted", "--ignore-field out=value"),
    ] {
        let expected = learn(&ORDERS, first, second, "");
        let [gap] = &expected.gaps[..] else { panic!("{:?}", expected.gaps) };
        assert!(gap.contains(reason) && gap.contains(option) && !gap.contains("--last-per-key"), "{gap}");
        assert_eq!(compare(&expected, first), "");
    }
    assert_eq!(learn(&ORDERS, &["ok", "ok"], &["ok", "ok"], "").gaps, [""; 0]);
    let ignored = learn(&ORDERS, &["a"], &["b", "c"], "--ignore-topic out");
    assert!(ignored.gaps.is_empty() && ignored.is_empty() && !expect(&ORDERS, &ORDERS).is_empty());

    let gaps = |options| ExpectedOutput::learn([&Output::new(); 2], &[], &declare(options)).gaps.len();
    assert_eq!([gaps(""), gaps("--ignore-topic out"), gaps("--ignore-topic *")], [1, 1, 0]);
}

#[test]
fn lines_of_observe_are_no_topic() {
    let usual = output(&[(OBSERVED, &["a 1"])]);
    let expected = ExpectedOutput::learn([&usual, &usual], &inputs(&LETTERS), &declare("--ignore-topic *"));
    assert!(
        compare_all(&expected, &[(OBSERVED, &["a 2"])]).ends_with("instead of a 1. --ignore-field value#2")
    );
}

#[test]
fn field_pattern_covers_the_parts_of_its_field() {
    let pattern: FieldPattern = "meta".parse().unwrap();
    let names = ["value.meta", "value.meta.at", "value.meta[0]", "value.meta#2", "value.metal", "key.meta"];
    assert_eq!(names.map(|name| pattern.matches("out", name)), [true, true, true, true, false, false]);
    assert_eq!("keys".parse::<FieldPattern>().unwrap().to_string(), "value.keys");
    for invalid in ["", "out=", "=id"] {
        assert!(invalid.parse::<FieldPattern>().is_err(), "{invalid}");
    }
}

#[test]
fn missing_records_are_counted_in_their_own_topic() {
    let complete = output(&[("even", &["b"]), ("odd", &["a", "c"])]);
    let expected = ExpectedOutput::learn([&complete, &complete], &inputs(&LETTERS), &declare(""));
    let described = expected.compare(&output(&[])).describe_missing(&inputs(&LETTERS), true).unwrap();
    assert!(described.starts_with("a and 1 more never reached odd"), "{described}");
}

#[test]
fn change_of_a_long_record_names_the_fields_that_differ() {
    let order = |id: u8, total: u8| format!("{{'note':'{}','order':{id},'total':{total}}}", "x".repeat(200));
    let (first, second) = (order(1, 5), order(2, 5));
    let expected = learn(&ORDERS[..2], &[&first, &second], &[&first, &second], "");
    let difference = expected.compare(&output(&[("out", &[&first, &order(2, 6)])]));
    assert_eq!(
        difference.describe_changes().unwrap(),
        "out had a record with value.total = 6 instead of value.total = 5."
    );
}

#[test]
fn changed_key_is_shown_with_the_expected_one() {
    let expected = expect(&LETTERS, &["k>a 1", "k>b 1"]);
    for (second, clause) in [
        ("b 1", "out had b 1 with no key instead of the key k."),
        ("l>b 2", "out had b 2 with the key l instead of b 1 with the key k."),
    ] {
        let actual = compare(&expected, &["k>a 1", second]);
        assert!(actual.starts_with(clause), "{actual}");
    }
}

#[test]
fn dead_letter_whose_output_has_arrived_replaces_nothing() {
    assert_eq!(
        compare_all(&expect(&LETTERS, &LETTERS), &[("out", &LETTERS), ("retry", &["a", "b"])]),
        "2 dead letters went to retry, in addition to the usual output: a and 1 more."
    );
}

#[test]
fn required_order_that_cannot_be_compared_is_a_gap() {
    let usual = output(&[("out", &LETTERS)]);
    let comparison = Comparison { required: vec![Detail::Order], ..Comparison::default() };
    let gaps = ExpectedOutput::learn([&usual, &usual], &inputs(&LETTERS), &comparison).gaps;
    assert!(gaps[0].starts_with("--require-same order checked nothing."), "{gaps:?}");
}
