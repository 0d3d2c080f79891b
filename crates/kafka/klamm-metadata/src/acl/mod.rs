//! ACLs (`StandardAcl`) and their enums, with Kafka's numeric codes.

mod filter;
mod subnet;

use klamm_common::Principal;
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::{StrBytes, Uuid};

pub use self::filter::AclFilter;
pub use self::subnet::Subnet;
use crate::record::AccessControlEntryRecord;

/// The wildcard that matches any resource name or host.
pub const WILDCARD: &str = "*";
/// The name of the cluster resource (`Resource.CLUSTER_NAME`).
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// Defines a Kafka enum with the numeric codes that requests and records use.
macro_rules! codes {
    ($(#[doc = $doc:literal])+ $name:ident { $($(#[doc = $what:literal])+ $variant:ident = $code:literal $text:literal,)* }) => {
        $(#[doc = $doc])+
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(i8)]
        pub enum $name {
            $($(#[doc = $what])+ $variant = $code,)*
        }

        impl $name {
            /// Returns the numeric code.
            pub const fn code(self) -> i8 {
                self as i8
            }

            /// Returns the variant for a numeric code, or `None` for `UNKNOWN`, `ANY` or any other
            /// code.
            pub const fn from_code(code: i8) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)*
                    _ => None,
                }
            }

            /// Returns the name of the Java enum constant.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)*
                }
            }
        }
    };
}

codes! {
    /// An operation that an ACL allows or denies (`AclOperation`).
    AclOperation {
        /// All operations.
        All = 2 "ALL",
        /// Read records, or join a group.
        Read = 3 "READ",
        /// Write records.
        Write = 4 "WRITE",
        /// Create the resource.
        Create = 5 "CREATE",
        /// Delete the resource.
        Delete = 6 "DELETE",
        /// Alter the resource.
        Alter = 7 "ALTER",
        /// Describe the resource.
        Describe = 8 "DESCRIBE",
        /// Send the requests that cluster nodes send to each other.
        ClusterAction = 9 "CLUSTER_ACTION",
        /// Describe the resource's configuration.
        DescribeConfigs = 10 "DESCRIBE_CONFIGS",
        /// Alter the resource's configuration.
        AlterConfigs = 11 "ALTER_CONFIGS",
        /// Write records idempotently, without a transaction.
        IdempotentWrite = 12 "IDEMPOTENT_WRITE",
        /// Create delegation tokens for a user.
        CreateTokens = 13 "CREATE_TOKENS",
        /// Describe the delegation tokens of a user.
        DescribeTokens = 14 "DESCRIBE_TOKENS",
        /// Use two-phase commit, which leaves a transaction in the prepared state.
        TwoPhaseCommit = 15 "TWO_PHASE_COMMIT",
    }
}

codes! {
    /// The type of resource that an ACL applies to (`ResourceType`).
    ResourceType {
        /// A topic.
        Topic = 2 "TOPIC",
        /// A group, of any kind.
        Group = 3 "GROUP",
        /// The cluster. Its name is [`CLUSTER_NAME`].
        Cluster = 4 "CLUSTER",
        /// A transactional id.
        TransactionalId = 5 "TRANSACTIONAL_ID",
        /// A delegation token.
        DelegationToken = 6 "DELEGATION_TOKEN",
        /// A user.
        User = 7 "USER",
    }
}

codes! {
    /// The way in which an ACL's name matches resource names (`PatternType`).
    PatternType {
        /// Matches the exact name. `*` matches all names.
        Literal = 3 "LITERAL",
        /// Matches all names with this prefix.
        Prefixed = 4 "PREFIXED",
    }
}

codes! {
    /// The effect of an ACL (`AclPermissionType`).
    AclPermission {
        /// Denies the operation, overriding any ACL that allows it.
        Deny = 2 "DENY",
        /// Allows the operation, unless another ACL denies it.
        Allow = 3 "ALLOW",
    }
}

impl ResourceType {
    /// Returns the operations that this resource type supports (`AclEntry.supportedOperations`).
    pub const fn operations(self) -> &'static [AclOperation] {
        use AclOperation::{
            Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
            DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
        };
        match self {
            Self::Topic => &[Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
            Self::Group => &[Read, Delete, Describe, DescribeConfigs, AlterConfigs],
            Self::Cluster => {
                &[Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite]
            }
            Self::TransactionalId => &[Write, Describe, TwoPhaseCommit],
            Self::DelegationToken => &[Describe],
            Self::User => &[CreateTokens, DescribeTokens],
        }
    }
}

/// An access control list entry, which allows or denies a principal an operation on matching
/// resources.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Acl {
    /// The resource type.
    pub resource: ResourceType,
    /// The way in which `name` is matched.
    pub pattern: PatternType,
    /// The resource name or prefix.
    pub name: StrBytes,
    /// The principal, such as `User:alice`, or `User:*` for all users.
    pub principal: StrBytes,
    /// The client host: an IP address, a CIDR block such as `10.0.0.0/8`, or `*` for any host.
    pub host: StrBytes,
    /// The operation.
    pub operation: AclOperation,
    /// Whether the operation is allowed or denied.
    pub permission: AclPermission,
}

impl Acl {
    /// Creates an ACL that allows a user an operation from any host. `user` and `name` may be `*`
    /// to match all.
    pub fn allow(user: &str, operation: AclOperation, resource: ResourceType, name: &str) -> Self {
        Self {
            resource,
            pattern: PatternType::Literal,
            name: name.to_owned().into(),
            principal: format!("{}:{user}", Principal::USER).into(),
            host: StrBytes::from_static_str(WILDCARD),
            operation,
            permission: AclPermission::Allow,
        }
    }

    /// Like [`Acl::allow`], but denies the operation.
    pub fn deny(user: &str, operation: AclOperation, resource: ResourceType, name: &str) -> Self {
        Self { permission: AclPermission::Deny, ..Self::allow(user, operation, resource, name) }
    }

    /// Makes the ACL match every resource whose name starts with `name`.
    #[must_use]
    pub fn prefixed(self) -> Self {
        Self { pattern: PatternType::Prefixed, ..self }
    }

    /// Returns the CreateAcls entry that creates this ACL.
    pub fn creation(&self) -> AclCreation {
        AclCreation::default()
            .with_resource_type(self.resource.code())
            .with_resource_name(self.name.clone())
            .with_resource_pattern_type(self.pattern.code())
            .with_principal(self.principal.clone())
            .with_host(self.host.clone())
            .with_operation(self.operation.code())
            .with_permission_type(self.permission.code())
    }

    /// Returns the DeleteAcls filter that matches exactly this ACL.
    pub fn deletion(&self) -> DeleteAclsFilter {
        DeleteAclsFilter::default()
            .with_resource_type_filter(self.resource.code())
            .with_resource_name_filter(Some(self.name.clone()))
            .with_pattern_type_filter(self.pattern.code())
            .with_principal_filter(Some(self.principal.clone()))
            .with_host_filter(Some(self.host.clone()))
            .with_operation(self.operation.code())
            .with_permission_type(self.permission.code())
    }

    /// Converts a metadata record to an ACL. Returns `None` if the record has an invalid enum code.
    pub fn from_record(record: &AccessControlEntryRecord) -> Option<Self> {
        Some(Self {
            resource: ResourceType::from_code(record.resource_type)?,
            pattern: PatternType::from_code(record.pattern_type)?,
            name: record.resource_name.clone(),
            principal: record.principal.clone(),
            host: record.host.clone(),
            operation: AclOperation::from_code(record.operation)?,
            permission: AclPermission::from_code(record.permission_type)?,
        })
    }

    /// Returns the metadata record that creates this ACL with the given id.
    pub fn record(&self, id: Uuid) -> AccessControlEntryRecord {
        AccessControlEntryRecord {
            id,
            resource_type: self.resource.code(),
            resource_name: self.name.clone(),
            pattern_type: self.pattern.code(),
            principal: self.principal.clone(),
            host: self.host.clone(),
            operation: self.operation.code(),
            permission_type: self.permission.code(),
        }
    }
}
