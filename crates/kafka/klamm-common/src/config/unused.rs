//! The Kafka broker keys that have no effect in klamm: threads, buffers, reporters, the connections
//! between nodes, the limits per address, tiered storage and plugins.
//!
//! They are accepted and reported, so that a configuration written for Kafka works unchanged.

use super::{ConfigKey, ConfigKind, Importance, Scope, Valid};

/// Defines the table with one row per key: name, type, default, validator, importance and update
/// mode.
macro_rules! unused_keys {
    ($(#[doc = $doc:literal])+ $table:ident {
        $($name:literal: $kind:ident = $default:tt, $valid:ident $(($($bound:expr),+))?, $importance:ident, $scope:ident $(, $internal:ident)?;)*
    }) => {
        $(#[doc = $doc])+
        pub static $table: &[ConfigKey] = &[$(ConfigKey {
            name: $name,
            kind: ConfigKind::$kind,
            default: $crate::config::def::default_value!($default),
            valid: Valid::$valid $(($($bound),+))?,
            importance: Importance::$importance,
            scope: Scope::$scope,
            synonyms: &[],
            internal: $crate::config::def::is_given!($($internal)?),
            doc: "Accepted and reported, but has no effect in klamm.",
        }),*];
    };
}

unused_keys! {
    /// The broker configuration keys that have no effect, sorted by name.
    UNUSED_KEYS {
        "alter.config.policy.class.name": Class = null, Any, Low, ReadOnly;
        "background.threads": Int = "10", AtLeast(1), High, ClusterWide;
        "client.quota.callback.class": Class = null, Any, Low, ReadOnly;
        "config.providers": List = "", ListOf(&[]), Low, ClusterWide;
        "controller.performance.always.log.threshold.ms": Long = "2000", AtLeast(0), Medium, ReadOnly, internal;
        "controller.performance.sample.period.ms": Long = "60000", AtLeast(100), Medium, ReadOnly, internal;
        "controller.quorum.append.linger.ms": Int = "25", AtLeast(0), Medium, ReadOnly;
        "controller.quorum.auto.join.enable": Boolean = "false", Any, Low, ReadOnly;
        "controller.quorum.bootstrap.servers": List = "", Any, High, ReadOnly;
        "controller.quorum.voters": List = "", Any, High, ReadOnly;
        "controller.socket.timeout.ms": Int = "30000", Any, Medium, ReadOnly;
        "create.topic.policy.class.name": Class = null, Any, Low, ReadOnly;
        "delete.records.purgatory.purge.interval.requests": Int = "1", Any, Medium, ReadOnly;
        "early.start.listeners": List = null, ListOf(&[]), High, ReadOnly;
        "fetch.purgatory.purge.interval.requests": Int = "1000", Any, Medium, ReadOnly;
        "follower.fetch.last.tiered.offset.enable": Boolean = "false", Any, Medium, ClusterWide;
        "group.consumer.assignor.offload.enable": Boolean = "true", Any, Medium, ClusterWide, internal;
        "group.coordinator.append.linger.ms": Int = "-1", AtLeast(-1), Medium, ReadOnly;
        "group.coordinator.background.threads": Int = "2", AtLeast(1), High, ReadOnly;
        "group.coordinator.cached.buffer.max.bytes": Int = "1048588", AtLeast(524_288), Medium, ClusterWide;
        "group.coordinator.threads": Int = "4", AtLeast(1), High, ReadOnly;
        "group.share.assignor.offload.enable": Boolean = "true", Any, Medium, ClusterWide, internal;
        "group.share.assignors": List = "simple", NonEmptyListOf(&[]), Medium, ReadOnly;
        "group.share.dlq.manager.class.name": String = "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager", Any, Medium, ReadOnly, internal;
        "group.share.persister.class.name": String = "org.apache.kafka.server.share.persister.DefaultStatePersister", Any, Medium, ReadOnly, internal;
        "group.streams.assignor.offload.enable": Boolean = "true", Any, Medium, ClusterWide, internal;
        "group.streams.max.warmup.replicas": Int = "20", AtLeast(0), Medium, ReadOnly, internal;
        "group.streams.num.warmup.replicas": Int = "2", AtLeast(0), Medium, ReadOnly, internal;
        "group.streams.topology.description.plugin.class": Class = null, Any, Medium, ReadOnly;
        "internal.metadata.delete.delay.millis": Long = "60000", Any, Low, ReadOnly, internal;
        "internal.metadata.log.segment.bytes": Int = null, Any, Low, ReadOnly, internal;
        "internal.metadata.max.batch.size.in.bytes": Int = "8388608", Any, Low, ReadOnly, internal;
        "kafka.metrics.polling.interval.secs": Int = "10", AtLeast(1), Low, ReadOnly;
        "kafka.metrics.reporters": List = "", ListOf(&[]), Low, ReadOnly;
        "log.local.retention.bytes": Long = "-2", AtLeast(-2), Medium, ClusterWide;
        "log.local.retention.ms": Long = "-2", AtLeast(-2), Medium, ClusterWide;
        "log.remote.copy.lag.bytes": Long = "-1", AtLeast(-1), Medium, ClusterWide;
        "log.remote.copy.lag.ms": Long = "0", AtLeast(-1), Medium, ClusterWide;
        "max.connections.per.ip": Int = "2147483647", AtLeast(0), Medium, ClusterWide;
        "max.connections.per.ip.overrides": String = "", Any, Medium, ClusterWide;
        "metadata.log.dir": String = null, Any, High, ReadOnly;
        "metadata.max.idle.interval.ms": Int = "500", AtLeast(0), Low, ReadOnly;
        "metric.reporters": List = "org.apache.kafka.common.metrics.JmxReporter", ListOf(&[]), Low, ClusterWide;
        "metrics.num.samples": Int = "2", AtLeast(1), Low, ReadOnly;
        "metrics.recording.level": String = "INFO", Any, Low, ReadOnly;
        "metrics.sample.window.ms": Long = "30000", AtLeast(1), Low, ReadOnly;
        "num.io.threads": Int = "8", AtLeast(1), High, ClusterWide;
        "num.network.threads": Int = "3", AtLeast(1), High, ClusterWide;
        "num.recovery.threads.per.data.dir": Int = "2", AtLeast(1), High, ClusterWide;
        "num.replica.alter.log.dirs.threads": Int = null, Any, High, ReadOnly;
        "num.replica.fetchers": Int = "1", AtLeast(1), High, ClusterWide;
        "offsets.load.buffer.size": Int = "5242880", AtLeast(1), High, ReadOnly;
        "principal.builder.class": Class = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder", Any, Medium, PerBroker;
        "producer.purgatory.purge.interval.requests": Int = "1000", Any, Medium, ReadOnly;
        "queued.max.request.bytes": Long = "-1", Any, Medium, ReadOnly;
        "queued.max.requests": Int = "500", AtLeast(1), High, ReadOnly;
        "remote.fetch.max.wait.ms": Int = "500", AtLeast(1), Medium, ClusterWide;
        "remote.list.offsets.request.timeout.ms": Long = "30000", AtLeast(1), Medium, ClusterWide;
        "remote.log.index.file.cache.total.size.bytes": Long = "1073741824", AtLeast(1), Low, ClusterWide;
        "remote.log.index.file.cache.ttl.ms": Long = "900000", AtLeast(-1), Low, ReadOnly, internal;
        "remote.log.manager.copier.thread.pool.size": Int = "10", AtLeast(1), Medium, ClusterWide;
        "remote.log.manager.copy.max.bytes.per.second": Long = "9223372036854775807", AtLeast(1), Medium, ClusterWide;
        "remote.log.manager.copy.quota.window.num": Int = "11", AtLeast(1), Medium, ReadOnly;
        "remote.log.manager.copy.quota.window.size.seconds": Int = "1", AtLeast(1), Medium, ReadOnly;
        "remote.log.manager.expiration.thread.pool.size": Int = "10", AtLeast(1), Medium, ClusterWide;
        "remote.log.manager.fetch.max.bytes.per.second": Long = "9223372036854775807", AtLeast(1), Medium, ClusterWide;
        "remote.log.manager.fetch.quota.window.num": Int = "11", AtLeast(1), Medium, ReadOnly;
        "remote.log.manager.fetch.quota.window.size.seconds": Int = "1", AtLeast(1), Medium, ReadOnly;
        "remote.log.manager.follower.thread.pool.size": Int = "2", AtLeast(1), Medium, ClusterWide;
        "remote.log.manager.task.interval.ms": Long = "30000", AtLeast(1), Low, ReadOnly;
        "remote.log.manager.task.retry.backoff.max.ms": Long = "30000", AtLeast(1), Low, ReadOnly, internal;
        "remote.log.manager.task.retry.backoff.ms": Long = "500", AtLeast(1), Low, ReadOnly, internal;
        "remote.log.manager.task.retry.jitter": Double = "0.2", UpTo(0.5), Low, ReadOnly, internal;
        "remote.log.manager.thread.pool.size": Int = "2", AtLeast(1), Medium, ReadOnly;
        "remote.log.metadata.custom.metadata.max.bytes": Int = "128", AtLeast(0), Low, ReadOnly;
        "remote.log.metadata.manager.class.name": String = "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager", NonEmpty, Medium, ReadOnly;
        "remote.log.metadata.manager.class.path": String = null, Any, Medium, ReadOnly;
        "remote.log.metadata.manager.impl.prefix": String = "rlmm.config.", NonEmpty, Medium, ReadOnly;
        "remote.log.metadata.manager.listener.name": String = null, NonEmpty, Medium, ReadOnly;
        "remote.log.reader.max.pending.tasks": Int = "100", AtLeast(1), Medium, ReadOnly;
        "remote.log.reader.threads": Int = "10", AtLeast(1), Medium, ClusterWide;
        "remote.log.storage.manager.class.name": String = null, NonEmpty, Medium, ReadOnly;
        "remote.log.storage.manager.class.path": String = null, Any, Medium, ReadOnly;
        "remote.log.storage.manager.impl.prefix": String = "rsm.config.", NonEmpty, Medium, ReadOnly;
        "remote.log.storage.system.enable": Boolean = "false", Any, Medium, ReadOnly;
        "replica.socket.receive.buffer.bytes": Int = "65536", Any, High, ReadOnly;
        "replica.socket.timeout.ms": Int = "30000", Any, High, ReadOnly;
        "sasl.client.callback.handler.class": Class = null, Any, Medium, ReadOnly;
        "sasl.jaas.config": Password = null, Any, Medium, PerBroker;
        "sasl.kerberos.kinit.cmd": String = "/usr/bin/kinit", Any, Medium, PerBroker;
        "sasl.kerberos.min.time.before.relogin": Long = "60000", Any, Medium, PerBroker;
        "sasl.kerberos.principal.to.local.rules": List = "DEFAULT", ListOf(&[]), Medium, PerBroker;
        "sasl.kerberos.service.name": String = null, Any, Medium, PerBroker;
        "sasl.kerberos.ticket.renew.jitter": Double = "0.05", Any, Medium, PerBroker;
        "sasl.kerberos.ticket.renew.window.factor": Double = "0.8", Any, Medium, PerBroker;
        "sasl.login.callback.handler.class": Class = null, Any, Medium, ReadOnly;
        "sasl.login.class": Class = null, Any, Medium, ReadOnly;
        "sasl.login.connect.timeout.ms": Int = null, Any, Low, ReadOnly;
        "sasl.login.read.timeout.ms": Int = null, Any, Low, ReadOnly;
        "sasl.login.refresh.buffer.seconds": Short = "300", Any, Medium, PerBroker;
        "sasl.login.refresh.min.period.seconds": Short = "60", Any, Medium, PerBroker;
        "sasl.login.refresh.window.factor": Double = "0.8", Any, Medium, PerBroker;
        "sasl.login.refresh.window.jitter": Double = "0.05", Any, Medium, PerBroker;
        "sasl.login.retry.backoff.max.ms": Long = "10000", Any, Low, ReadOnly;
        "sasl.login.retry.backoff.ms": Long = "100", Any, Low, ReadOnly;
        "sasl.mechanism.controller.protocol": String = "GSSAPI", Any, High, ReadOnly;
        "sasl.mechanism.inter.broker.protocol": String = "GSSAPI", Any, Medium, PerBroker;
        "sasl.oauthbearer.assertion.algorithm": String = "RS256", WordOf(&["es256", "rs256"]), Medium, ReadOnly;
        "sasl.oauthbearer.assertion.claim.aud": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.claim.exp.seconds": Int = "300", Between(0, 86_400), Low, ReadOnly;
        "sasl.oauthbearer.assertion.claim.iss": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.claim.jti.include": Boolean = "false", Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.claim.nbf.seconds": Int = "60", Between(0, 3600), Low, ReadOnly;
        "sasl.oauthbearer.assertion.claim.sub": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.file": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.private.key.file": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.private.key.passphrase": Password = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.assertion.template.file": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.client.credentials.client.id": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.client.credentials.client.secret": Password = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.jwt.retriever.class": Class = "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever", Any, Medium, ReadOnly;
        "sasl.oauthbearer.jwt.validator.class": Class = "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator", Any, Medium, ReadOnly;
        "sasl.oauthbearer.scope": String = null, Any, Medium, ReadOnly;
        "sasl.oauthbearer.token.endpoint.url": String = null, Any, Medium, ReadOnly;
        "sasl.server.callback.handler.class": Class = null, Any, Medium, ReadOnly;
        "security.inter.broker.protocol": String = "PLAINTEXT", OneOf(&["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]), Medium, ReadOnly;
        "security.providers": String = null, Any, Low, ReadOnly;
        "share.coordinator.append.linger.ms": Int = "-1", AtLeast(-1), Medium, ReadOnly;
        "share.coordinator.cached.buffer.max.bytes": Int = "1048588", AtLeast(524_288), Medium, ClusterWide;
        "share.coordinator.threads": Int = "1", AtLeast(1), Medium, ReadOnly;
        "share.fetch.purgatory.purge.interval.requests": Int = "1000", Any, Medium, ReadOnly;
        "socket.connection.setup.timeout.max.ms": Long = "30000", Any, Medium, ReadOnly;
        "socket.connection.setup.timeout.ms": Long = "10000", Any, Medium, ReadOnly;
        "socket.listen.backlog.size": Int = "50", AtLeast(1), Medium, ReadOnly;
        "socket.receive.buffer.bytes": Int = "102400", Any, High, ReadOnly;
        "socket.send.buffer.bytes": Int = "102400", Any, High, ReadOnly;
        "ssl.endpoint.identification.algorithm": String = "https", Any, Low, PerBroker;
        "ssl.engine.factory.class": Class = null, Any, Low, PerBroker;
        "ssl.keymanager.algorithm": String = "SunX509", Any, Medium, PerBroker;
        "ssl.provider": String = null, Any, Medium, PerBroker;
        "ssl.secure.random.implementation": String = null, Any, Low, PerBroker;
        "ssl.trustmanager.algorithm": String = "PKIX", Any, Medium, PerBroker;
        "transaction.two.phase.commit.enable": Boolean = "false", Any, Low, ReadOnly;
        "unstable.api.versions.enable": Boolean = "false", Any, High, ReadOnly, internal;
        "unstable.feature.versions.enable": Boolean = "false", Any, High, ReadOnly, internal;
    }
}
