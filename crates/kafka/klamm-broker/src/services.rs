//! Services shared by the rest of the broker: configuration, storage, the controller link and
//! quotas.
//!
//! Code that manages replicas takes the whole [`BrokerServices`], because any read or append can
//! hit a disk failure, which takes a log directory offline and must be reported to the controller
//! immediately. The four services never see this struct; each takes the others that it needs as
//! explicit arguments.

use klamm_common::RequestContext;
use klamm_metadata::{Authorizer, MetadataImage};
use klamm_wire::StrBytes;
use klamm_wire::request_topics::TopicRef;
use klamm_wire::resource_error::Scope;

use crate::config::BrokerConfig;
use crate::controller_link::ControllerLink;
use crate::controller_link::metadata::Metadata;
use crate::quota::Quotas;
use crate::storage::Storage;

/// The services that all higher layers use.
#[derive(Debug, Clone)]
pub(crate) struct BrokerServices {
    pub(crate) config: BrokerConfig,
    pub(crate) storage: Storage,
    /// The connection to the controller, and the metadata fetched from it.
    pub(crate) controller_link: ControllerLink,
    pub(crate) quotas: Quotas,
    /// The partitions that an injected error fails in the request that is being handled.
    pub(crate) denied_reads: Vec<Scope>,
}

impl BrokerServices {
    /// Returns this broker's current metadata image.
    pub(crate) const fn image(&self) -> &MetadataImage {
        self.controller_link.metadata.image()
    }

    /// Returns an authorizer for the principal that sent the request.
    pub(crate) fn authorizer(&self, rc: &RequestContext) -> Authorizer {
        Authorizer::new(self.config.authorizer.as_ref(), &self.image().acls, &rc.origin)
    }

    pub(crate) const fn metadata(&self) -> &Metadata {
        &self.controller_link.metadata
    }
}

/// Returns `true` if one of the scopes of [`BrokerServices::denied_reads`] includes a partition.
pub(crate) fn is_denied(scopes: &[Scope], topic: &StrBytes, partition: i32) -> bool {
    scopes.iter().any(|scope| scope.includes(TopicRef::Name(topic), Some(partition)))
}
