//! A cluster with the topics `victim` and `bystander`, and a client of it or of its proxy.

use std::collections::BTreeSet;
use std::time::Duration;

use klamm::blocking::Cluster;
use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_wire::messages::{ResponseKind, TopicName};
use klamm_wire::{Request, Uuid};
use klamm_world::{Fault, FaultId};

use crate::proxy::client::{Client, address};

/// The names of the topics, groups and transactional ids.
pub(super) const NAMES: [&str; 2] = ["victim", "bystander"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Real,
    Injected,
    Proxy,
}

pub(super) struct Topic {
    pub(super) name: TopicName,
    pub(super) id: Uuid,
    pub(super) partitions: Vec<i32>,
}

pub(super) struct Fixture {
    pub(super) client: Client,
    pub(super) proxy: Option<Proxy>,
    pub(super) cluster: Cluster,
    pub(super) topics: Vec<Topic>,
}

impl Fixture {
    /// Starts a cluster in which broker 1 leads everything. With one replica, each topic has two
    /// partitions. With two, each has one partition, and only `victim` is replicated.
    pub(super) fn start(replicas: u16, mode: Mode) -> Self {
        let mut builder = Cluster::builder()
            .brokers(replicas)
            .seed(1)
            .report(false)
            .log_dirs(["/data"])
            .faults_may_not_fire();
        for (key, value) in [
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("allow.everyone.if.no.acl.found", "true"),
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
            ("share.coordinator.state.topic.num.partitions", "1"),
        ] {
            builder = builder.config(key, value);
        }
        if replicas == 1 {
            builder = builder.topic("victim", 2, 1).topic("bystander", 2, 1);
        }
        let cluster = builder.start_blocking().unwrap();
        if replicas == 2 {
            cluster
                .run(r#"create-topic victim replicas="1,2"; create-topic bystander replicas="1""#)
                .unwrap();
        }
        let topics = NAMES.map(|name| Topic {
            name: TopicName(name.into()),
            id: cluster.engine().inspect(|world| world.metadata().unwrap().topics.id(name)).unwrap(),
            partitions: if replicas == 1 { vec![0, 1] } else { vec![0] },
        });
        let settings = ProxySettings::new(cluster.bootstrap_servers());
        let proxy = (mode == Mode::Proxy).then(|| Proxy::start(&settings).unwrap());
        Self { client: connect(&cluster, proxy.as_ref()), proxy, cluster, topics: topics.into() }
    }

    pub(super) fn reconnect(&mut self) {
        self.client = connect(&self.cluster, self.proxy.as_ref());
    }

    pub(super) fn call(&mut self, version: i16, request: impl Into<Request>) -> ResponseKind {
        self.client.request(version, request).into_response()
    }

    /// Lets the coordinators load, and finish what they have started.
    pub(super) fn settle(&self) {
        self.cluster.clock().advance(Duration::from_secs(2));
    }

    pub(super) fn inject(&self, fault: impl Into<Fault>) -> FaultId {
        let fault = fault.into();
        match &self.proxy {
            Some(proxy) => proxy.inject(fault).unwrap(),
            None => self.cluster.faults().inject(fault).unwrap().id(),
        }
    }

    pub(super) fn heal(&self) {
        self.proxy.iter().for_each(Proxy::heal_all);
        self.cluster.faults().heal_all();
    }

    pub(super) fn log_end(&self, topic: &str) -> i64 {
        self.cluster.partition(topic, 0).unwrap().log_end().unwrap()
    }

    /// Returns the offsets of each log, which include the coordinators' logs, and each
    /// configuration.
    pub(super) fn state(&self) -> BTreeSet<String> {
        self.cluster.engine().inspect(|world| {
            let (image, mut lines) = (world.metadata().unwrap(), BTreeSet::new());
            for topic in image.topics.iter() {
                for (index, _) in topic.iter() {
                    let logs = world.partition(&topic.name, index).unwrap().logs;
                    let offsets = logs.get(&klamm::NodeId(1)).map(|log| log.log_start..log.log_end);
                    lines.insert(format!("{}-{index} {offsets:?}", topic.name));
                }
            }
            lines.insert(format!("{:?}", image.configs));
            lines
        })
    }

    /// Replaces the topics' ids, which are random.
    pub(super) fn with_topic_names(&self, mut text: String) -> String {
        for topic in &self.topics {
            text = text.replace(&topic.id.to_string(), &topic.name);
        }
        text
    }
}

fn connect(cluster: &Cluster, proxy: Option<&Proxy>) -> Client {
    Client::to(
        &proxy.map_or_else(|| cluster.broker(1).unwrap().address().to_owned(), |proxy| address(proxy, 1)),
    )
}
