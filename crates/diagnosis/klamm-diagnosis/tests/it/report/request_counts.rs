//! Tests that the live counts agree with a replay, and that a wait needs no replay until it ends.

use std::time::Duration;

use klamm_common::{ConnectionId, EventId, IN_PROCESS_HOST, NodeId, Rng};
use klamm_diagnosis::report::Wait;
use klamm_diagnosis::report::history::{RequestFilter, RequestListError, list_requests};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{
    DescribeGroupsRequest, FetchRequest, FindCoordinatorRequest, GroupId, HeartbeatRequest, MetadataRequest,
    ProduceRequest, TopicName, TransactionalId,
};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::{ClientRequest, Input, Output};

use crate::report::recorder::{Recorder, TOPIC};

const APIS: [ApiKey; 5] =
    [ApiKey::Produce, ApiKey::Fetch, ApiKey::Metadata, ApiKey::FindCoordinator, ApiKey::DescribeGroups];
const TOPICS: [&str; 2] = [TOPIC, "notes"];
/// The ids of clients, groups and transactions. They overlap, so that a mix-up changes a count.
const NAMES: [&str; 2] = ["a", "b"];

/// A source of random requests and filters.
struct Generator {
    rng: Rng,
    /// The id and the next epoch of the fetch session on connection 1.
    session: (i32, i32),
}

impl Generator {
    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[usize::try_from(self.rng.below(values.len() as u64)).unwrap()]
    }

    /// Returns up to three values, which can repeat.
    fn some<T>(&mut self, mut value: impl FnMut(&mut Self) -> T) -> Vec<T> {
        (0..self.pick(&[0, 1, 1, 2, 3])).map(|_| value(self)).collect()
    }

    fn maybe<T: Copy>(&mut self, values: &[T]) -> Option<T> {
        self.pick(&[true, false, false]).then(|| self.pick(values))
    }

    fn name(&mut self) -> StrBytes {
        self.pick(&NAMES).into()
    }

    fn topic(&mut self) -> TopicName {
        TopicName(self.pick(&TOPICS).into())
    }

    fn partitions(&mut self) -> Vec<i32> {
        self.some(|this| this.pick(&[0, 1]))
    }

    fn produce(&mut self) -> ProduceRequest {
        let topics = self.some(|this| {
            let partitions = this.partitions().into_iter();
            let data = partitions.map(|index| PartitionProduceData::default().with_index(index)).collect();
            TopicProduceData::default().with_name(this.topic()).with_partition_data(data)
        });
        let id = self.maybe(&NAMES).map(|id| TransactionalId(id.into()));
        ProduceRequest::default().with_acks(1).with_transactional_id(id).with_topic_data(topics)
    }

    fn fetch(&mut self) -> FetchRequest {
        let topics = self.some(|this| {
            let partitions = this.partitions().into_iter();
            let partitions =
                partitions.map(|index| FetchPartition::default().with_partition(index)).collect();
            FetchTopic::default().with_topic(this.topic()).with_partitions(partitions)
        });
        let forgotten = ForgottenTopic::default().with_topic(self.topic()).with_partitions(self.partitions());
        let (id, epoch) = self.pick(&[self.session, self.session, (0, 0)]);
        self.session.1 += 1;
        let request = FetchRequest::default().with_topics(topics).with_forgotten_topics_data(vec![forgotten]);
        request.with_session_id(id).with_session_epoch(epoch)
    }

    /// Returns a request and its version.
    fn request(&mut self, api: ApiKey) -> (Request, i16) {
        match api {
            ApiKey::Produce => (self.produce().into(), 12),
            ApiKey::Fetch => (self.fetch().into(), 12),
            ApiKey::Metadata => {
                let topics = self.some(|this| MetadataRequestTopic::default().with_name(Some(this.topic())));
                let request = MetadataRequest::default().with_allow_auto_topic_creation(false);
                (request.with_topics(Some(topics)).into(), 12)
            }
            ApiKey::FindCoordinator => {
                let request = FindCoordinatorRequest::default().with_key_type(self.pick(&[0, 1]));
                (request.with_coordinator_keys(self.some(Self::name)).into(), 4)
            }
            _ => {
                let groups = self.some(|this| GroupId(this.name()));
                (DescribeGroupsRequest::default().with_groups(groups).into(), 5)
            }
        }
    }

    fn send(&mut self, recorder: &mut Recorder, correlation_id: i32) {
        let api_key = self.pick(&APIS);
        let (request, api_version) = self.request(api_key);
        // Connection 4 is klamm's own.
        let connection = ConnectionId(if api_key == ApiKey::Fetch { 1 } else { self.pick(&[1, 2, 3, 4]) });
        let client_id = self.pick(&[Some("a"), Some("b"), None]).map(StrBytes::from);
        let sent = ClientRequest {
            connection,
            correlation_id,
            api_key,
            api_version,
            client_id,
            request,
            inspected: None,
        };
        for output in recorder.input(Input::Request(sent)) {
            if let Output::Response { response: Response::Fetch(fetch), .. } = output
                && fetch.session_id != self.session.0
            {
                self.session = (fetch.session_id, i32::from(fetch.session_id != 0));
            }
        }
    }

    fn filter(&mut self, test_starts: &[EventId]) -> RequestFilter {
        let mut filter = RequestFilter::default();
        filter.since = self.maybe(test_starts);
        filter.on.api = self.maybe(&APIS);
        filter.on.to = self.maybe(&[1, 2]).map(NodeId);
        filter.on.client_id = self.maybe(&NAMES).map(StrBytes::from);
        match self.pick(&["topic", "partition", "group", "transactional id", "none"]) {
            "topic" => filter.on.topic = Some(self.topic().0),
            "partition" => filter.on = filter.on.partition(self.topic().0, self.pick(&[0, 1])),
            "group" => filter.on.group = Some(self.name()),
            "transactional id" => filter.on.transactional_id = Some(self.name()),
            _ => {}
        }
        filter
    }
}

#[test]
fn count_of_any_filter_is_the_length_of_its_list() {
    let mut recorder = Recorder::start();
    let host = IN_PROCESS_HOST.into();
    recorder.input(Input::Connect { connection: ConnectionId(4), broker: NodeId(1), host, login: None });
    let mut generator = Generator { rng: Rng::from_seed(1), session: (0, 0) };
    let mut test_starts = vec![EventId(0)];
    for correlation_id in 100..250 {
        generator.send(&mut recorder, correlation_id);
        if correlation_id % 60 == 0 {
            recorder.input(Input::TestEnded);
            test_starts.push(EventId(recorder.world.trace().recorded()));
        }
    }
    let recording = recorder.recording();
    let mut matched_filters = 0;
    for _ in 0..60 {
        let filter = generator.filter(&test_starts);
        let listed = list_requests(&recording, &filter).unwrap().len() as u64;
        assert_eq!(recorder.counts.count(&filter), listed, "{filter:?}");
        matched_filters += u32::from(listed > 0);
    }
    assert!(matched_filters >= 30, "only {matched_filters} filters matched a request");
}

#[test]
fn wait_replays_only_once_it_has_enough_requests() {
    let mut recorder = Recorder::start();
    let mut filter = RequestFilter::default();
    filter.on.api = Some(ApiKey::Produce);
    let timeout = Duration::from_secs(3);
    let wait = Wait::new(2, timeout);
    let no_replay = || panic!("the wait took the recording");

    recorder.produce(1, &[b"a"]);
    recorder.send(1, ApiKey::Heartbeat, 0, HeartbeatRequest::default());
    let sent = recorder.counts.count(&filter);
    assert_eq!(wait.poll_requests(&filter, sent, Duration::ZERO, no_replay), Ok(None));
    let error = wait.poll_requests(&filter, sent, timeout, no_replay).unwrap_err();
    assert!(matches!(&error, RequestListError::Timeout(state) if state.contains("sent 1;")), "{error:?}");

    recorder.produce(1, &[b"b"]);
    let sent = recorder.counts.count(&filter);
    let requests = wait.poll_requests(&filter, sent, timeout, || Ok(recorder.recording())).unwrap();
    assert_eq!(requests.unwrap().len(), 2);
}

#[test]
fn wait_fails_immediately_if_too_many_requests_match() {
    let wait = Wait::new(30_000, Duration::from_secs(3));
    let result =
        wait.poll_requests(&RequestFilter::default(), 20_001, Duration::ZERO, || panic!("no replay"));
    assert_eq!(result, Err(RequestListError::unavailable("more than 20000 requests match; add a filter")));
}
