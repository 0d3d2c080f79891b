//! Guesses which requests to the Schema Registry prepare the test's input.
//!
//! The application does not write the input, so it has no serializer for the input's subjects. It
//! may still load all of its schemas when it starts, or look one up for its deserializer.

use klamm_server::plan::{Api, Point, Sighting};
use klamm_sorted::SortedSet;

/// Returns the streams in the run without faults whose requests all look like the test's own.
/// `is_own_write` returns whether the test sent a Produce request.
pub(crate) fn infer(sightings: &[Sighting], is_own_write: &dyn Fn(&Sighting) -> bool) -> SortedSet<Point> {
    let requests = Vec::from_iter(sightings.iter().filter(|seen| seen.point.api.is_for_registry()));
    let mut own = SortedSet::new();
    // The users that load further schemas before any input is read, as an application does.
    let mut starting = SortedSet::new();
    for request in &requests {
        let point = &request.point;
        let Some(writes) = input_writes(&point.topic.text, sightings, is_own_write) else {
            starting.extend((!request.traits.follows_read).then_some(&point.client.text));
            continue;
        };
        // A producer needs one request for the schema's id. The control API needs none.
        let is_only_request = requests.iter().filter(|other| other.point.topic == point.topic).count() == 1;
        let precedes_write = writes.first().is_some_and(|write| request.request < write.request);
        if point.api == Api::RegisterSchema || (is_only_request && precedes_write) {
            own.insert(point.stream());
        }
    }
    own.retain(|stream| !starting.contains(&stream.client.text));
    own
}

/// Returns the clients' writes to a subject's topic, if it is read and only the test writes it.
fn input_writes<'a>(
    subject: &str,
    sightings: &'a [Sighting],
    is_own_write: &dyn Fn(&Sighting) -> bool,
) -> Option<Vec<&'a Sighting>> {
    let topic = subject.strip_suffix("-value").or_else(|| subject.strip_suffix("-key"))?;
    let of =
        |api| sightings.iter().filter(move |seen| seen.point.api == api && seen.point.topic.text == topic);
    let writes = Vec::from_iter(of(Api::Produce));
    // A topic that stays empty may be the application's, such as a retry topic.
    let is_read = of(Api::Fetch).any(|read| read.traits.has_records || read.point.position > 0);
    let has_input = is_read || !writes.is_empty();
    (has_input && writes.iter().all(|write| is_own_write(write))).then_some(writes)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the inferred streams. Only the topic `in` has the test's producer.
    fn own(requests: &[(Api, &str)]) -> Vec<String> {
        let (mut sightings, mut follows_read) = (Vec::new(), false);
        for (number, (api, name)) in (0..).zip(requests) {
            let mut sighting = Sighting::new(Point::new(*api, "", 0).in_subject(name), number);
            sighting.traits.follows_read = follows_read;
            sighting.traits.has_records = *api == Api::Fetch && *name != "empty";
            follows_read |= sighting.traits.has_records;
            sightings.push(sighting);
        }
        let streams = infer(&sightings, &|write| write.point.topic.text == "in");
        streams.iter().map(|stream| format!("{:?} {}", stream.api, stream.topic.text)).collect()
    }

    const REGISTER: (Api, &str) = (Api::RegisterSchema, "in-value");
    const LOOK_UP: (Api, &str) = (Api::LookUpSchema, "in-value");
    const WRITE: (Api, &str) = (Api::Produce, "in");
    const READ: (Api, &str) = (Api::Fetch, "in");
    const SERIALIZE: (Api, &str) = (Api::RegisterSchema, "out-value");
    const REACT: (Api, &str) = (Api::Produce, "out");

    #[test]
    fn requests_that_prepare_the_input_are_the_tests() {
        assert_eq!(own(&[REGISTER, WRITE, READ, SERIALIZE, REACT]), ["RegisterSchema in-value"]);
        assert_eq!(own(&[LOOK_UP, WRITE, READ, SERIALIZE, REACT]), ["LookUpSchema in-value"]);
        assert_eq!(own(&[REGISTER, READ, SERIALIZE, REACT]), ["RegisterSchema in-value"]);
    }

    #[test]
    fn requests_that_may_be_the_applications_are_not_the_tests() {
        for requests in [
            &[SERIALIZE, REACT, (Api::Fetch, "out")][..],
            &[REGISTER, SERIALIZE, WRITE, READ, REACT],
            &[LOOK_UP, READ, REACT],
            &[LOOK_UP, LOOK_UP, WRITE, READ, REACT],
            &[WRITE, READ, LOOK_UP, (Api::FetchSchema, ""), REACT],
            &[(Api::RegisterSchema, "empty-value"), (Api::Fetch, "empty")],
        ] {
            assert_eq!(own(requests), [""; 0], "{requests:?}");
        }
    }
}
