//! Former names of methods that users of `klamm` can reach through `World::metadata`.

use klamm_common::Principal;

use crate::acl::ResourceType;
use crate::image::{AclsImage, ControllersImage, FeaturesImage, PatternAcls};
use crate::tokens::DelegationToken;

impl AclsImage {
    #[doc(hidden)]
    pub fn about<'a>(
        &'a self,
        resource: ResourceType,
        name: &'a str,
    ) -> impl Iterator<Item = &'a PatternAcls> {
        self.matching(resource, name)
    }

    #[doc(hidden)]
    pub fn beginning<'a>(
        &'a self,
        resource: ResourceType,
        name: &'a str,
    ) -> impl Iterator<Item = &'a PatternAcls> {
        self.matching_prefixes(resource, name)
    }
}

impl ControllersImage {
    #[doc(hidden)]
    pub fn are_named(&self) -> bool {
        self.has_registrations()
    }
}

impl FeaturesImage {
    #[doc(hidden)]
    pub fn knows_cordoned_log_dirs(&self) -> bool {
        self.supports_cordoned_log_dirs()
    }

    #[doc(hidden)]
    pub fn knows_tokens(&self) -> bool {
        self.supports_delegation_tokens()
    }

    #[doc(hidden)]
    pub fn knows_controllers(&self) -> bool {
        self.supports_controller_registration()
    }

    #[doc(hidden)]
    pub fn forgets_controllers(&self) -> bool {
        self.supports_controller_unregistration()
    }
}

impl DelegationToken {
    #[doc(hidden)]
    pub const fn is_over(&self, now_ms: i64) -> bool {
        self.is_expired(now_ms)
    }

    #[doc(hidden)]
    pub fn is_of(&self, principal: &Principal) -> bool {
        self.is_owner_or_renewer(principal)
    }
}
