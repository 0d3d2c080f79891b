//! Delegation tokens (KIP-48, KIP-373): creation, lifetime and authentication.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use bytes::Bytes;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::ErrorCode;
use klamm_wire::messages::create_delegation_token_request::CreatableRenewers;
use klamm_wire::messages::describe_delegation_token_request::DescribeDelegationTokenOwner;
use klamm_wire::messages::describe_delegation_token_response::DescribedDelegationToken;
use klamm_wire::messages::{
    CreateDelegationTokenRequest, CreateDelegationTokenResponse, DescribeDelegationTokenRequest,
    ExpireDelegationTokenRequest, MetadataRequest, RenewDelegationTokenRequest,
};

use crate::Session;
use crate::sasl::Credentials;
use crate::session::{hours, text};

/// All connections use SASL. The brokers authenticate as the super user `node`.
pub(super) const PROPERTIES: &[(&str, &str)] = &[
    ("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"),
    ("inter.broker.listener.name", "PLAINTEXT"),
    ("sasl.mechanism.inter.broker.protocol", "PLAIN"),
    ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"),
    (
        "listener.name.plaintext.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\" password=\"node\" \
         user_node=\"node\" user_alice=\"alice\" user_bob=\"bob\";",
    ),
    (
        "listener.name.plaintext.scram-sha-256.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required;",
    ),
    ("delegation.token.secret.key", "secret"),
    ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    ("super.users", "User:node;User:ANONYMOUS"),
];

const MINUTE: i64 = 60_000;

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    s.on(1);
    let token = created(s)?;
    described(s)?;
    renewed(s, &token)?;
    used(s, &token)?;
    ended(s, &token)
}

fn user(name: &str) -> Credentials {
    Credentials::User(name.to_owned())
}

fn mine() -> CreateDelegationTokenRequest {
    CreateDelegationTokenRequest::default().with_max_lifetime_ms(-1)
}

fn create(
    s: &mut Session,
    label: &str,
    version: i16,
    request: &CreateDelegationTokenRequest,
) -> anyhow::Result<CreateDelegationTokenResponse> {
    let response = s.call_redacted(label, version, request, |response| {
        if response.error_code == 0 {
            response.expiry_timestamp_ms -= response.issue_timestamp_ms;
            response.max_timestamp_ms -= response.issue_timestamp_ms;
        }
        response.token_id = text(&format!("{} characters", response.token_id.len()));
        response.hmac = format!("{} bytes", response.hmac.len()).into();
    })?;
    response.context("no response")
}

/// Tests token creation. Returns the token for later steps, which alice owns and bob can renew.
fn created(s: &mut Session) -> anyhow::Result<CreateDelegationTokenResponse> {
    let renewer = |kind, name| {
        CreatableRenewers::default().with_principal_type(text(kind)).with_principal_name(text(name))
    };
    let of = |kind, name| {
        mine().with_owner_principal_type(Some(text(kind))).with_owner_principal_name(Some(text(name)))
    };
    s.set_credentials(user("alice"));
    for version in 1..=3 {
        create(s, "create", version, &mine())?;
    }
    create(s, "create with a max lifetime of 0", 3, &mine().with_max_lifetime_ms(0))?;
    create(s, "create with a max lifetime of one minute", 3, &mine().with_max_lifetime_ms(MINUTE))?;
    create(s, "create with too long a max lifetime", 3, &mine().with_max_lifetime_ms(i64::MAX))?;
    create(s, "create for the requester", 3, &of("User", "alice"))?;
    create(s, "create for another user", 3, &of("User", "bob"))?;
    create(s, "create for another principal type", 3, &of("Group", "alice"))?;
    create(
        s,
        "create with a renewer that is not a user",
        3,
        &mine().with_renewers(vec![renewer("Group", "g")]),
    )?;
    s.set_credentials(user("node"));
    create(s, "create for another user, authorized", 3, &of("User", "bob"))?;
    create(s, "create for another principal type, authorized", 3, &of("Group", "g"))?;
    s.set_credentials(user("alice"));
    create(s, "create with renewers", 2, &mine().with_renewers(vec![renewer("User", "bob")]))
}

fn described(s: &mut Session) -> anyhow::Result<()> {
    let of = |owners: Option<&[(&str, &str)]>| {
        let owner = |(kind, name): &(&str, &str)| {
            DescribeDelegationTokenOwner::default()
                .with_principal_type(text(kind))
                .with_principal_name(text(name))
        };
        DescribeDelegationTokenRequest::default()
            .with_owners(owners.map(|owners| owners.iter().map(owner).collect()))
    };
    s.set_credentials(user("node"));
    // Eight tokens of alice, and two that `node` created for other users.
    let all =
        wait_until(TIMEOUT, || (s.call_unrecorded(3, &of(None)).ok()?.tokens.len() == 10).then_some(()));
    all.context("timed out waiting for the broker to list all tokens")?;
    let mut describe = |label: &str, version: i16, request: DescribeDelegationTokenRequest| {
        s.call_redacted(label, version, &request, |response| {
            for token in &mut response.tokens {
                token.expiry_timestamp -= token.issue_timestamp;
                token.max_timestamp -= token.issue_timestamp;
                token.token_id = text(&format!("{} characters", token.token_id.len()));
                token.hmac = format!("{} bytes", token.hmac.len()).into();
            }
        })
        .map(drop)
    };
    for version in 1..=3 {
        describe("describe all", version, of(None))?;
    }
    describe("describe with an empty owner list", 3, of(Some(&[])))?;
    describe("describe a user's", 3, of(Some(&[("User", "bob")])))?;
    describe("describe with several owners", 3, of(Some(&[("Group", "g"), ("User", "nobody")])))?;
    for name in ["alice", "bob"] {
        s.set_credentials(user(name));
        let mut of_name = |label: &str, request: DescribeDelegationTokenRequest| {
            s.call_redacted(&format!("{label}, as {name}"), 3, &request, |response| {
                response.tokens.iter_mut().for_each(|token| {
                    (token.issue_timestamp, token.expiry_timestamp, token.max_timestamp) = (0, 0, 0);
                    (token.token_id, token.hmac) = (text(""), Bytes::new());
                });
            })
        };
        of_name("describe all", of(None))?;
        of_name("describe alice's", of(Some(&[("User", "alice")])))?;
    }
    Ok(())
}

fn now() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| i64::try_from(now.as_millis()).unwrap_or(0))
}

fn renew(s: &mut Session, label: &str, version: i16, hmac: &Bytes, period_ms: i64) -> anyhow::Result<()> {
    let request =
        RenewDelegationTokenRequest::default().with_hmac(hmac.clone()).with_renew_period_ms(period_ms);
    s.call_redacted(label, version, &request, |response| {
        if response.error_code == 0 {
            response.expiry_timestamp_ms = hours(response.expiry_timestamp_ms - now());
        }
    })?;
    Ok(())
}

fn expire(s: &mut Session, label: &str, version: i16, hmac: &Bytes, period_ms: i64) -> anyhow::Result<()> {
    let request =
        ExpireDelegationTokenRequest::default().with_hmac(hmac.clone()).with_expiry_time_period_ms(period_ms);
    s.call_redacted(label, version, &request, |response| {
        if response.error_code == 0 {
            response.expiry_timestamp_ms = hours(response.expiry_timestamp_ms - now());
        }
    })?;
    Ok(())
}

/// Waits until a renewal by a principal that is not a renewer fails with the expected error.
fn wait_for_renew_error(s: &mut Session, hmac: &Bytes, expected: ErrorCode) -> anyhow::Result<()> {
    s.set_credentials(user("node"));
    let request = RenewDelegationTokenRequest::default().with_hmac(hmac.clone()).with_renew_period_ms(-1);
    let found = wait_until(TIMEOUT, || {
        (s.call_unrecorded(2, &request).ok()?.error_code == expected.code()).then_some(())
    });
    found.with_context(|| format!("timed out waiting for the controller to return {expected:?}"))
}

fn renewed(s: &mut Session, token: &CreateDelegationTokenResponse) -> anyhow::Result<()> {
    let (hmac, hour) = (&token.hmac, 60 * MINUTE);
    wait_for_renew_error(s, hmac, ErrorCode::DelegationTokenOwnerMismatch)?;
    expire(s, "expire another user's token", 2, hmac, -1)?;
    renew(s, "renew an unknown token", 2, &Bytes::from_static(b"guess"), -1)?;
    expire(s, "expire an unknown token", 2, &Bytes::new(), -1)?;
    for name in ["alice", "bob"] {
        s.set_credentials(user(name));
        for version in 1..=2 {
            renew(s, &format!("renew, as {name}"), version, hmac, 5 * hour)?;
            expire(s, &format!("expire later, as {name}"), version, hmac, 50 * hour)?;
        }
    }
    renew(s, "renew for the default period", 2, hmac, -1)?;
    renew(s, "renew for too long", 2, hmac, 1000 * hour)?;
    expire(s, "expire after too long", 2, hmac, i64::MAX)
}

fn token(token: &CreateDelegationTokenResponse) -> Credentials {
    Credentials::Token { id: token.token_id.to_string(), hmac: token.hmac.to_vec() }
}

/// Waits until the broker has applied a change to a token that the current principal can describe.
fn wait_for_token(
    s: &mut Session,
    token: &CreateDelegationTokenResponse,
    predicate: impl Fn(&DescribedDelegationToken) -> bool,
) -> anyhow::Result<()> {
    let all = DescribeDelegationTokenRequest::default().with_owners(None);
    let found = wait_until(TIMEOUT, || {
        let tokens = s.call_unrecorded(3, &all).ok()?.tokens;
        tokens
            .iter()
            .any(|wait_for_token| wait_for_token.hmac == token.hmac && predicate(wait_for_token))
            .then_some(())
    });
    found.context("timed out waiting for the broker to apply the token change")
}

fn used(s: &mut Session, alices: &CreateDelegationTokenResponse) -> anyhow::Result<()> {
    wait_for_token(s, alices, |token| token.expiry_timestamp == token.max_timestamp)?;
    s.try_authenticate(
        "authenticate with an unknown token",
        Credentials::Token { id: "guess".to_owned(), hmac: vec![1] },
    )?;
    let id = alices.token_id.to_string();
    s.try_authenticate("authenticate with an incorrect password", Credentials::Token { id, hmac: vec![1] })?;
    s.try_authenticate("authenticate with a token", token(alices))?;
    s.call_unrecorded(12, &MetadataRequest::default())?;
    create(s, "create, authenticated by a token", 3, &mine())?;
    renew(s, "renew, authenticated by a token", 2, &alices.hmac, -1)?;
    expire(s, "expire, authenticated by a token", 2, &alices.hmac, -1)?;
    s.newest(
        "describe, authenticated by a token",
        DescribeDelegationTokenRequest::default().with_owners(None),
    )?;
    Ok(())
}

fn ended(s: &mut Session, alices: &CreateDelegationTokenResponse) -> anyhow::Result<()> {
    let hmac = &alices.hmac;
    s.set_credentials(user("alice"));
    expire(s, "expire immediately, without removal", 2, hmac, 0)?;
    wait_for_renew_error(s, hmac, ErrorCode::DelegationTokenExpired)?;
    s.set_credentials(user("alice"));
    renew(s, "renew an expired token", 2, hmac, -1)?;
    expire(s, "expire an expired token", 2, hmac, 5)?;
    wait_for_token(s, alices, |token| token.expiry_timestamp < now())?;
    s.try_authenticate("authenticate with an expired token", token(alices))?;
    s.newest("send a request with an expired token", MetadataRequest::default().with_topics(Some(vec![])))?;
    s.set_credentials(user("bob"));
    expire(s, "remove", 2, hmac, -1)?;
    wait_for_renew_error(s, hmac, ErrorCode::DelegationTokenNotFound)?;
    s.set_credentials(user("alice"));
    expire(s, "remove again", 2, hmac, -1)
}
