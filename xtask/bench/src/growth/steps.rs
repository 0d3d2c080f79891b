//! Generates each dimension as steps, for a cluster with the topic `t`.

/// Repeats lines, in which `#N` stands for the number of the repetition.
fn each(count: usize, lines: &str) -> String {
    String::from_iter((0..count).map(|number| lines.replace("#N", &number.to_string()) + "\n"))
}

pub(super) fn records(count: usize) -> String {
    format!(
        "producer p
         produce p count={count} to=t-0
         producer java java-defaults=#true
         produce java count={count} prefix=j to=t-0"
    )
}

pub(super) fn topics(count: usize) -> String {
    "producer p\n".to_owned() + &each(count, "create-topic t#N\nproduce p r#N to=t#N-0")
}

/// The number of steps is fixed, because a Metadata response has all partitions of its topic.
pub(super) fn partitions(count: usize) -> String {
    format!(
        "create-topic wide partitions={count}
         producer p
         produce p count=10 to=wide-0
         restart 2
         settle
         consumer c group=g reset=earliest
         subscribe c wide
         poll c at-least=10 within=30s
         commit c"
    )
}

pub(super) fn clients(count: usize) -> String {
    each(count, "producer p#N") + &each(count, "produce p#N r#N to=t-0")
}

/// The members join together, so that the number of requests is linear.
pub(super) fn members(count: usize) -> String {
    each(count, "consumer c#N group=g")
        + &each(count, "subscribe c#N t\npoll c#N wait=#false within=10s")
        + "advance 10s"
}

pub(super) fn groups(count: usize) -> String {
    "producer p\nproduce p r to=t-0\n".to_owned()
        + &each(count, "consumer c#N group=g#N reset=earliest")
        + &each(count, "subscribe c#N t\npoll c#N wait=#false within=10s")
        + "advance 10s"
}

pub(super) fn transactions(count: usize) -> String {
    "producer p transactional-id=T\ntransaction p init\n".to_owned()
        + &each(count, "transaction p begin\nproduce p r#N to=t-0\ntransaction p commit")
}

pub(super) fn faults(count: usize) -> String {
    "producer p\n".to_owned()
        + &each(count, "reject-produce t\nproduce p r#N to=t-0 error=INVALID_RECORD\nproduce p s#N to=t-0")
}

pub(super) fn restarts(count: usize) -> String {
    each(count, "restart 1\nadvance 1s")
}

pub(super) fn mixed(count: usize) -> String {
    "producer p\nconsumer c reset=earliest\nassign c t-0\n".to_owned()
        + &each(
            count / 4,
            "produce p r#N to=t-0\npoll c at-least=1\nadvance 10ms\nexpect { partition t-0 leader=1; }",
        )
}
