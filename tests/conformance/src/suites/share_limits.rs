//! ShareFetch when a byte limit truncates the records. The response has the batches that contain
//! acquired records. If there is only one, it also has the trailing partial batch.

use klamm_wire::messages::ShareFetchResponse;

use super::fetch_limits::one;
use super::records::{TopicRef, batch};
use super::share_groups::joined;
use super::share_member::Member;
use super::share_records::configure;
use crate::Session;

const NAME: &str = "fetch-shared";
const TOPIC: &str = "fetch-shared-topic";

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let id = s.create(TOPIC, &[&[1]], &[])?;
    s.on(1);
    for count in [3, 1, 2, 1, 1] {
        TopicRef(TOPIC, id).fill(s, 0, batch(count).to_bytes())?;
    }
    configure(s, "from the beginning", NAME, "share.auto.offset.reset", "earliest")?;
    s.use_coordinator(NAME)?;
    joined(s, NAME, "m-1", &[TOPIC], 1)?;
    s.on(1);
    let mut member = Member::new(NAME, "m-1", 1, id);
    for max in [batch(3).size() + 10, batch(1).size() + batch(2).size() + 10, 1] {
        let request =
            member.fetch_request(&[(0, &[])]).with_max_wait_ms(5_000).with_max_bytes(i32::try_from(max)?);
        let response: ShareFetchResponse = s.call_unrecorded(1, &request)?;
        member.next(response.error_code == 0);
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let summary: Vec<String> =
            partitions.map(|p| one(p.partition_index, p.error_code, p.records.clone())).collect();
        s.note(&format!("at most {max} bytes"), &summary);
    }
    Ok(())
}
