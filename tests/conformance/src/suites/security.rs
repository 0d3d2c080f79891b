//! ACLs, SCRAM credentials and delegation tokens on a cluster with plaintext listeners and no
//! authorizer.

use klamm_wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::create_delegation_token_request::CreatableRenewers;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::messages::describe_delegation_token_request::DescribeDelegationTokenOwner;
use klamm_wire::messages::describe_user_scram_credentials_request::UserName;
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, CreateAclsRequest, CreateDelegationTokenRequest, DeleteAclsRequest,
    DescribeAclsRequest, DescribeDelegationTokenRequest, DescribeUserScramCredentialsRequest,
    ExpireDelegationTokenRequest, RenewDelegationTokenRequest,
};

use crate::Session;
use crate::session::{BLOB, text};

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    acls(s)?;
    scram(s)?;
    delegation_tokens(s)
}

/// `LITERAL` patterns, `READ` and `ALLOW`.
const LITERAL: i8 = 3;
const READ: i8 = 3;
const ALLOW: i8 = 3;
const TOPIC: i8 = 2;

fn acls(s: &mut Session) -> anyhow::Result<()> {
    // The filter that tools send: any resource, pattern, operation and permission.
    let any = || {
        DescribeAclsRequest::default()
            .with_resource_type_filter(1)
            .with_resource_name_filter(None)
            .with_pattern_type_filter(1)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1)
    };
    s.all("acls: describe all", |_| any())?;
    s.all("acls: describe an unknown resource type", |_| any().with_resource_type_filter(0))?;
    s.all("acls: describe an unknown permission", |_| any().with_permission_type(0))?;
    s.all("acls: describe an invalid resource type", |_| any().with_resource_type_filter(77))?;

    let acl = |name: &str| {
        AclCreation::default()
            .with_resource_type(TOPIC)
            .with_resource_name(text(name))
            .with_resource_pattern_type(LITERAL)
            .with_principal(text("User:u"))
            .with_host(text("*"))
            .with_operation(READ)
            .with_permission_type(ALLOW)
    };
    s.all("acls: create two", |_| CreateAclsRequest::default().with_creations(vec![acl("a"), acl("")]))?;
    s.all("acls: create an empty list", |_| CreateAclsRequest::default())?;
    s.all("acls: create one of an unknown operation", |_| {
        CreateAclsRequest::default().with_creations(vec![acl("a"), acl("b").with_operation(0)])
    })?;

    let filter = |operation: i8| {
        DeleteAclsFilter::default()
            .with_resource_type_filter(TOPIC)
            .with_resource_name_filter(None)
            .with_pattern_type_filter(LITERAL)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(operation)
            .with_permission_type(ALLOW)
    };
    let delete = |filters: Vec<DeleteAclsFilter>| DeleteAclsRequest::default().with_filters(filters);
    s.all("acls: delete by two filters", |_| delete(vec![filter(READ), filter(1)]))?;
    s.all("acls: delete with no filters", |_| delete(vec![]))?;
    s.all("acls: delete by an unknown operation", |_| delete(vec![filter(0)]))?;
    Ok(())
}

fn scram(s: &mut Session) -> anyhow::Result<()> {
    let describe = |users: &[&str]| {
        let users = users.iter().map(|user| UserName::default().with_name(text(user)));
        DescribeUserScramCredentialsRequest::default().with_users(Some(users.collect()))
    };
    s.all("scram: describe all", |_| DescribeUserScramCredentialsRequest::default().with_users(None))?;
    s.all("scram: describe with an empty user list", |_| describe(&[]))?;
    s.all("scram: describe some", |_| describe(&["nobody", "twice", "", "twice", "twice"]))?;

    let delete = |name: &str, mechanism: i8| {
        ScramCredentialDeletion::default().with_name(text(name)).with_mechanism(mechanism)
    };
    let upsert = |name: &str, mechanism: i8, iterations: i32| {
        ScramCredentialUpsertion::default()
            .with_name(text(name))
            .with_mechanism(mechanism)
            .with_iterations(iterations)
            .with_salt(BLOB)
            .with_salted_password(BLOB)
    };
    let alter = |deletions: Vec<ScramCredentialDeletion>, upsertions: Vec<ScramCredentialUpsertion>| {
        AlterUserScramCredentialsRequest::default().with_deletions(deletions).with_upsertions(upsertions)
    };
    s.all("scram: alter nothing", |_| alter(vec![], vec![]))?;
    s.all("scram: delete a nonexistent credential", |_| {
        alter(vec![delete("a", 1), delete("b", 2), delete("b", 2), delete("", 1), delete("c", 0)], vec![])
    })?;
    s.all("scram: set invalid credentials", |_| {
        let upsertions = vec![
            upsert("few", 1, 4095),
            upsert("many", 2, 16385),
            upsert("", 1, 4096),
            upsert("unknown", 3, 4096),
            upsert("twice", 1, 4096),
            upsert("twice", 2, 4096),
            upsert("gone", 1, 4096),
            upsert("few", 1, 4096),
        ];
        alter(vec![delete("gone", 1)], upsertions)
    })?;
    s.all("scram: set a password", |_| alter(vec![], vec![upsert("scram-u", 1, 4096)]))?;
    Ok(())
}

fn delegation_tokens(s: &mut Session) -> anyhow::Result<()> {
    let create = |owner_type: Option<&str>, owner: Option<&str>| {
        CreateDelegationTokenRequest::default()
            .with_owner_principal_type(owner_type.map(text))
            .with_owner_principal_name(owner.map(text))
            .with_max_lifetime_ms(-1)
    };
    s.all("tokens: create", |version| match version {
        3.. => create(None, None),
        _ => CreateDelegationTokenRequest::default().with_max_lifetime_ms(-1),
    })?;
    s.each("tokens: create for another user", [3], |_| create(Some("User"), Some("u")))?;
    s.each("tokens: create for an empty owner name", [3], |_| create(Some("User"), Some("")))?;
    s.each("tokens: create for an owner without a principal type", [3], |_| create(None, Some("u")))?;
    s.each("tokens: create with a renewer that is not a user", [3], |_| {
        let renewer =
            CreatableRenewers::default().with_principal_type(text("Group")).with_principal_name(text("g"));
        create(None, None).with_renewers(vec![renewer])
    })?;
    s.all("tokens: renew", |_| {
        RenewDelegationTokenRequest::default().with_hmac(BLOB).with_renew_period_ms(-1)
    })?;
    s.all("tokens: expire", |_| {
        ExpireDelegationTokenRequest::default().with_hmac(BLOB).with_expiry_time_period_ms(-1)
    })?;
    s.all("tokens: describe all", |_| DescribeDelegationTokenRequest::default().with_owners(None))?;
    s.all("tokens: describe with an empty owner list", |_| {
        DescribeDelegationTokenRequest::default().with_owners(Some(vec![]))
    })?;
    s.all("tokens: describe one user's", |_| {
        let owner = DescribeDelegationTokenOwner::default()
            .with_principal_type(text("User"))
            .with_principal_name(text("u"));
        DescribeDelegationTokenRequest::default().with_owners(Some(vec![owner]))
    })?;
    Ok(())
}
