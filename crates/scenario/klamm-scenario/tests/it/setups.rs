//! Two scenarios can share their runs without faults only if their setups are equal.

use klamm_scenario::{ApplicationScenario, RecordContent, ScenarioChoice};

fn supplied(lines: &str) -> ApplicationScenario {
    let text = format!("scenario A\n{lines}");
    let scenario = ApplicationScenario::load("a.kdl", &text, &ScenarioChoice::default()).unwrap();
    let content = |value: u8| RecordContent { value: Some(vec![value]), ..RecordContent::default() };
    scenario.with_contents(&[("t".to_owned(), Vec::from_iter((0..4).map(content)))].into()).unwrap()
}

#[test]
fn only_the_cluster_and_the_records_are_part_of_the_setup() {
    let base = supplied(
        "topic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b to=t-0\ncrash 1",
    );
    for (lines, is_same) in [
        (
            "topic t partitions=2\napplication consumes=t group=g\nproducer q\nrestart 2\nproduce q x y to=t-0",
            true,
        ),
        ("topic t partitions=3\napplication consumes=t group=g\nproducer p\nproduce p a b to=t-0", false),
        (
            "cluster brokers=4\ntopic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b to=t-0",
            false,
        ),
        (
            "topic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b to=t-0\ncreate-topic u",
            false,
        ),
        ("topic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b to=t-1", false),
        ("topic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b c to=t-0", false),
        (
            "topic t partitions=2\napplication consumes=t group=g\nproducer p\nproduce p a b key=k to=t-0",
            false,
        ),
    ] {
        assert_eq!(base.has_same_setup(&supplied(lines)), is_same, "{lines}");
    }
}
