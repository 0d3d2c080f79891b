//! Delegation tokens (KIP-48, KIP-373): creation, expiry, and authentication with them.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_common::scram::ScramMechanism;
use klamm_common::{ConnectionId, NodeId};
use klamm_metadata::{AclOperation, AclPermission, PatternType, ResourceType};
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::create_delegation_token_request::CreatableRenewers;
use klamm_wire::messages::describe_delegation_token_request::DescribeDelegationTokenOwner;
use klamm_wire::messages::describe_delegation_token_response::DescribedDelegationToken;
use klamm_wire::messages::{
    CreateAclsRequest, CreateDelegationTokenRequest, CreateDelegationTokenResponse,
    DescribeDelegationTokenRequest, ExpireDelegationTokenRequest, RenewDelegationTokenRequest, ResponseKind,
};
use klamm_wire::{ErrorCode, Request, StrBytes};
use klamm_world::{Command, WorldSettings};

use crate::cluster::Cluster;
use crate::sasl::{MECHANISMS, authenticate_plain, is_served, prove, select_mechanism, send_token, trace};

const KEY: (&str, &str) = ("delegation.token.secret.key", "the cluster's own");
const USERS: (&str, &str) = (
    "listener.name.outside.plain.sasl.jaas.config",
    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"a\" user_bob=\"b\" user_carol=\"c\";",
);
const MINUTE: i64 = 60_000;

/// A cluster with three users and two brokers.
struct Secured {
    c: Cluster,
}

impl Secured {
    fn start(config: &[(&str, &str)]) -> Self {
        Self { c: Cluster::start(2, &[&[USERS, MECHANISMS], config].concat()) }
    }

    /// Returns the wall-clock time in milliseconds.
    fn now_ms(&self) -> i64 {
        1_700_000_000_000 + self.c.now.as_millis()
    }

    /// Opens a connection authenticated with a user's password.
    fn user(&mut self, broker: i32, name: &str) -> ConnectionId {
        let connection = self.c.connect_sasl(broker, Some("OUTSIDE".into()));
        authenticate_plain(&mut self.c, connection, &format!("\0{name}\0{}", &name[..1])).unwrap();
        connection
    }

    fn call(&mut self, connection: ConnectionId, version: i16, request: impl Into<Request>) -> ResponseKind {
        let sent = self.c.send_over(connection, version, request);
        self.c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
        self.c.response(sent).clone()
    }

    fn create(
        &mut self,
        by: ConnectionId,
        request: CreateDelegationTokenRequest,
    ) -> Result<CreateDelegationTokenResponse, ErrorCode> {
        let ResponseKind::CreateDelegationToken(response) = self.call(by, 3, request) else { panic!() };
        self.c.run(Duration::from_secs(1));
        match ErrorCode::from_code(response.error_code).unwrap() {
            ErrorCode::None => Ok(response),
            error => Err(error),
        }
    }

    fn renew(&mut self, by: ConnectionId, hmac: &Bytes, period_ms: i64) -> Result<i64, ErrorCode> {
        let request =
            RenewDelegationTokenRequest::default().with_hmac(hmac.clone()).with_renew_period_ms(period_ms);
        let ResponseKind::RenewDelegationToken(response) = self.call(by, 2, request) else { panic!() };
        self.c.run(Duration::from_secs(1));
        expiry_or_error(response.error_code, response.expiry_timestamp_ms)
    }

    fn expire(&mut self, by: ConnectionId, hmac: &Bytes, period_ms: i64) -> Result<i64, ErrorCode> {
        let request = ExpireDelegationTokenRequest::default()
            .with_hmac(hmac.clone())
            .with_expiry_time_period_ms(period_ms);
        let ResponseKind::ExpireDelegationToken(response) = self.call(by, 2, request) else { panic!() };
        self.c.run(Duration::from_secs(1));
        expiry_or_error(response.error_code, response.expiry_timestamp_ms)
    }

    /// Returns the tokens that a connection's principal may describe, optionally filtered by owner.
    fn tokens(
        &mut self,
        by: ConnectionId,
        owners: Option<&[&str]>,
    ) -> Result<Vec<DescribedDelegationToken>, ErrorCode> {
        let owner = |name: &&str| {
            DescribeDelegationTokenOwner::default()
                .with_principal_type(text("User"))
                .with_principal_name(text(name))
        };
        let owners = owners.map(|owners| owners.iter().map(owner).collect());
        let request = DescribeDelegationTokenRequest::default().with_owners(owners);
        let ResponseKind::DescribeDelegationToken(response) = self.call(by, 3, request) else { panic!() };
        match ErrorCode::from_code(response.error_code).unwrap() {
            ErrorCode::None => Ok(response.tokens),
            error => Err(error),
        }
    }

    /// Authenticates with a token. Returns the connection and session lifetime in milliseconds, or
    /// the error.
    fn authenticate_with_token(
        &mut self,
        broker: i32,
        mechanism: ScramMechanism,
        id: &str,
        hmac: &[u8],
    ) -> Result<(ConnectionId, i64), String> {
        let connection = self.c.connect_sasl(broker, Some("OUTSIDE".into()));
        self.prove(connection, mechanism, id, hmac).map(|lifetime| (connection, lifetime))
    }

    fn prove(
        &mut self,
        connection: ConnectionId,
        mechanism: ScramMechanism,
        id: &str,
        hmac: &[u8],
    ) -> Result<i64, String> {
        assert_eq!(select_mechanism(&mut self.c, connection, mechanism.name()).0, ErrorCode::None);
        let first = format!("n={id},r=nonce,tokenauth=true");
        let (server_first, _) = send_token(&mut self.c, connection, format!("n,,{first}"))?;
        let proof =
            prove(mechanism, &STANDARD.encode(hmac), &first, &String::from_utf8(server_first).unwrap());
        send_token(&mut self.c, connection, proof).map(|(_, lifetime)| lifetime)
    }

    fn allow(&mut self, user: &str, operation: AclOperation, resource: ResourceType, name: &str) {
        let acl = AclCreation::default()
            .with_resource_type(resource.code())
            .with_resource_name(text(name))
            .with_resource_pattern_type(PatternType::Literal.code())
            .with_principal(text(user))
            .with_host(text("*"))
            .with_operation(operation.code())
            .with_permission_type(AclPermission::Allow.code());
        let carol = self.user(1, "carol");
        let request = CreateAclsRequest::default().with_creations(vec![acl]);
        let ResponseKind::CreateAcls(response) = self.call(carol, 3, request) else { panic!() };
        assert_eq!(response.results[0].error_code, 0, "{response:?}");
        self.c.run(Duration::from_secs(1));
    }
}

fn expiry_or_error(error: i16, at_ms: i64) -> Result<i64, ErrorCode> {
    match ErrorCode::from_code(error).unwrap() {
        ErrorCode::None => Ok(at_ms),
        error => Err(error),
    }
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Builds a request for the caller's own token, with the default lifetime.
fn own_token() -> CreateDelegationTokenRequest {
    CreateDelegationTokenRequest::default().with_max_lifetime_ms(-1)
}

fn token_for(owner: &str) -> CreateDelegationTokenRequest {
    own_token().with_owner_principal_type(Some(text("User"))).with_owner_principal_name(Some(text(owner)))
}

fn renewer(kind: &str, name: &str) -> CreatableRenewers {
    CreatableRenewers::default().with_principal_type(text(kind)).with_principal_name(text(name))
}

#[test]
fn client_authenticates_with_a_delegation_token() {
    let mut s = Secured::start(&[KEY]);
    let alice = s.user(1, "alice");
    let token = s.create(alice, own_token()).unwrap();
    assert_eq!((&*token.principal_type, &*token.principal_name), ("User", "alice"));
    assert_eq!((token.token_id.len(), token.hmac.len()), (22, 64));
    assert_eq!(token.expiry_timestamp_ms - token.issue_timestamp_ms, 24 * 60 * MINUTE);
    assert_eq!(token.max_timestamp_ms - token.issue_timestamp_ms, 7 * 24 * 60 * MINUTE);
    for mechanism in ScramMechanism::ALL {
        // The token also works on the other broker.
        let (connection, lifetime) =
            s.authenticate_with_token(2, mechanism, &token.token_id, &token.hmac).unwrap();
        assert!((23 * 60 * MINUTE..24 * 60 * MINUTE).contains(&lifetime), "{lifetime}");
        assert!(is_served(&mut s.c, connection));
        // A token-authenticated client cannot manage tokens.
        let not_allowed = ErrorCode::DelegationTokenRequestNotAllowed;
        assert_eq!(s.create(connection, own_token()), Err(not_allowed));
        assert_eq!(s.renew(connection, &token.hmac, -1), Err(not_allowed));
        assert_eq!(s.expire(connection, &token.hmac, -1), Err(not_allowed));
        assert_eq!(s.tokens(connection, None), Err(not_allowed));

        let generic_error = format!(
            "Authentication failed during authentication due to invalid credentials with SASL mechanism {}",
            mechanism.name()
        );
        assert_eq!(
            s.authenticate_with_token(1, mechanism, &token.token_id, &token.hmac[1..]),
            Err(generic_error.clone())
        );
        assert_eq!(s.authenticate_with_token(1, mechanism, "alice", &token.hmac), Err(generic_error));
    }
    let trace = trace(&s.c);
    assert!(trace.contains("client authenticated as User:alice with SCRAM-SHA-512 and a delegation token"));
    assert!(!trace.contains(&STANDARD.encode(&token.hmac)) && !trace.contains("cluster's own"), "{trace}");
}

#[test]
fn session_expires_with_its_token() {
    let config = [KEY, ("delegation.token.expiry.time.ms", "60000"), ("connections.max.reauth.ms", "40000")];
    let mut s = Secured::start(&config);
    let (alice, sha256) = (s.user(1, "alice"), ScramMechanism::Sha256);
    let token = s.create(alice, own_token()).unwrap();
    let (connection, lifetime) = s.authenticate_with_token(1, sha256, &token.token_id, &token.hmac).unwrap();
    assert_eq!(lifetime, 40_000, "the earlier limit applies");
    s.c.run(Duration::from_secs(30));
    let left = s.prove(connection, sha256, &token.token_id, &token.hmac).unwrap();
    assert!((20_000..30_000).contains(&left), "{left}");
    s.c.run(Duration::from_secs(20));
    assert!(is_served(&mut s.c, connection));
    s.c.run(Duration::from_secs(10));
    assert!(!is_served(&mut s.c, connection));
    // An expired token authenticates until it is removed, but its session has no lifetime.
    let (connection, lifetime) = s.authenticate_with_token(1, sha256, &token.token_id, &token.hmac).unwrap();
    assert_eq!(lifetime, 0);
    assert!(!is_served(&mut s.c, connection));
    let alice = s.user(1, "alice");
    assert_eq!(s.renew(alice, &token.hmac, -1), Err(ErrorCode::DelegationTokenExpired));
    assert_eq!(s.expire(alice, &token.hmac, 5), Err(ErrorCode::DelegationTokenExpired));
    assert_eq!(s.tokens(alice, None).unwrap().len(), 1);
    s.c.run(Duration::from_secs(3600));
    let alice = s.user(1, "alice");
    assert_eq!(s.tokens(alice, None).unwrap(), []);
    assert_eq!(s.renew(alice, &token.hmac, -1), Err(ErrorCode::DelegationTokenNotFound));
    s.authenticate_with_token(1, sha256, &token.token_id, &token.hmac).unwrap_err();
    assert!(trace(&s.c).contains("Token Authentication failed: Invalid tokenId"));
}

#[test]
fn only_owners_and_renewers_can_renew_or_expire_tokens() {
    let mut s = Secured::start(&[KEY, ("delegation.token.expiry.check.interval.ms", "1000")]);
    let (alice, bob, carol) = (s.user(1, "alice"), s.user(2, "bob"), s.user(1, "carol"));
    let short = own_token().with_max_lifetime_ms(10 * MINUTE).with_renewers(vec![renewer("User", "bob")]);
    let token = s.create(alice, short).unwrap();
    assert_eq!(token.max_timestamp_ms - token.issue_timestamp_ms, 10 * MINUTE);
    assert_eq!(
        token.expiry_timestamp_ms, token.max_timestamp_ms,
        "the expiry is capped at the maximum lifetime"
    );

    assert_eq!(s.expire(carol, &token.hmac, -1), Err(ErrorCode::DelegationTokenOwnerMismatch));
    assert_eq!(s.renew(carol, &token.hmac, -1), Err(ErrorCode::DelegationTokenOwnerMismatch));
    assert_eq!(s.renew(carol, &Bytes::from_static(b"guess"), -1), Err(ErrorCode::DelegationTokenNotFound));
    assert_eq!(s.expire(carol, &token.hmac.slice(..63), -1), Err(ErrorCode::DelegationTokenNotFound));

    let now = s.now_ms();
    assert_eq!(s.expire(bob, &token.hmac, MINUTE), Ok(now + MINUTE));
    let now = s.now_ms();
    assert_eq!(s.renew(bob, &token.hmac, 2 * MINUTE), Ok(now + 2 * MINUTE));
    assert_eq!(s.tokens(bob, None).unwrap()[0].expiry_timestamp, now + 2 * MINUTE);
    assert_eq!(s.renew(alice, &token.hmac, -1), Ok(token.max_timestamp_ms));
    let now = s.now_ms();
    assert_eq!(s.expire(alice, &token.hmac, -1), Ok(now));
    assert_eq!(s.tokens(alice, None).unwrap(), []);
    assert_eq!(s.expire(alice, &token.hmac, -1), Err(ErrorCode::DelegationTokenNotFound));

    let invalid = own_token().with_renewers(vec![renewer("Group", "g")]);
    assert_eq!(s.create(alice, invalid), Err(ErrorCode::InvalidPrincipalType));
    let crowd = (0..2_000).map(|n| renewer("User", &format!("{n:05000}")));
    assert_eq!(
        s.create(alice, own_token().with_renewers(crowd.collect())),
        Err(ErrorCode::RecordListTooLarge)
    );
    // An expired token is removed promptly.
    let token = s.create(alice, own_token().with_max_lifetime_ms(MINUTE)).unwrap();
    s.c.run(Duration::from_secs(58));
    assert_eq!(s.tokens(alice, None).unwrap()[0].token_id, token.token_id);
    s.c.run(Duration::from_secs(3));
    assert_eq!(s.tokens(alice, None).unwrap(), []);
}

#[test]
fn tokens_are_disabled_without_a_secret_key() {
    for config in [&[][..], &[(KEY.0, "")]] {
        let mut s = Secured::start(config);
        let alice = s.user(1, "alice");
        let off = ErrorCode::DelegationTokenAuthDisabled;
        assert_eq!(s.create(alice, own_token()), Err(off));
        assert_eq!(s.renew(alice, &Bytes::new(), -1), Err(off));
        assert_eq!(s.expire(alice, &Bytes::new(), -1), Err(off));
        assert_eq!(s.tokens(alice, None), Err(off));
    }
    // Unauthenticated clients are always rejected.
    let mut s = Secured::start(&[KEY]);
    let invalid = s.c.connect(1);
    assert_eq!(s.create(invalid, own_token()), Err(ErrorCode::DelegationTokenRequestNotAllowed));
    assert_eq!(s.tokens(invalid, None), Err(ErrorCode::DelegationTokenRequestNotAllowed));
}

#[test]
fn tokens_for_other_users_require_permission() {
    let config = [KEY, ("authorizer.class.name", STANDARD_AUTHORIZER), ("super.users", "User:carol")];
    let mut s = Secured::start(&config);
    let (alice, bob, carol) = (s.user(1, "alice"), s.user(1, "bob"), s.user(1, "carol"));
    assert_eq!(s.create(alice, token_for("bob")), Err(ErrorCode::DelegationTokenAuthorizationFailed));
    s.allow("User:alice", AclOperation::CreateTokens, ResourceType::User, "User:bob");
    let bobs = s.create(alice, token_for("bob")).unwrap();
    assert_eq!((&*bobs.principal_name, &*bobs.token_requester_principal_name), ("bob", "alice"));
    let (connection, _) =
        s.authenticate_with_token(1, ScramMechanism::Sha256, &bobs.token_id, &bobs.hmac).unwrap();
    assert!(is_served(&mut s.c, connection));
    assert!(trace(&s.c).contains("client authenticated as User:bob with SCRAM-SHA-256 and a"));

    // The requester can describe the token but cannot renew it.
    assert_eq!(s.renew(alice, &bobs.hmac, -1), Err(ErrorCode::DelegationTokenOwnerMismatch));
    let carols = s.create(carol, own_token()).unwrap();
    let ids = |tokens: Result<Vec<DescribedDelegationToken>, ErrorCode>| {
        tokens.unwrap().iter().map(|token| token.principal_name.to_string()).collect::<Vec<_>>()
    };
    let sorted = |mut ids: Vec<String>| {
        ids.sort();
        ids
    };
    assert_eq!(ids(s.tokens(alice, None)), ["bob"]);
    assert_eq!(ids(s.tokens(bob, None)), ["bob"]);
    assert_eq!(sorted(ids(s.tokens(carol, None))), ["bob", "carol"]);
    assert_eq!(ids(s.tokens(carol, Some(&["bob"]))), ["bob"]);
    assert_eq!(ids(s.tokens(carol, Some(&[]))), [""; 0]);
    assert_eq!(ids(s.tokens(alice, Some(&["carol"]))), [""; 0]);
    s.allow("User:alice", AclOperation::Describe, ResourceType::DelegationToken, &carols.token_id);
    assert_eq!(ids(s.tokens(alice, Some(&["carol"]))), ["carol"]);
    s.allow("User:bob", AclOperation::DescribeTokens, ResourceType::User, "User:carol");
    assert_eq!(sorted(ids(s.tokens(bob, None))), ["bob", "carol"]);
}

#[test]
fn tokens_survive_a_restart_of_every_node() {
    let mut s = Secured::start(&[KEY, ("metadata.log.max.snapshot.interval.ms", "1000")]);
    let alice = s.user(1, "alice");
    let token = s.create(alice, own_token()).unwrap();
    s.c.run(Duration::from_secs(5));
    let controller = NodeId(WorldSettings::FIRST_CONTROLLER);
    for node in [NodeId(1), NodeId(2), controller] {
        s.c.command(Command::Crash(node));
    }
    for node in [controller, NodeId(1), NodeId(2)] {
        s.c.command(Command::Start(node));
    }
    s.c.wait_for("the cluster to be ready", Duration::from_secs(20), |c| c.world.is_ready());
    s.authenticate_with_token(2, ScramMechanism::Sha512, &token.token_id, &token.hmac).unwrap();
    let alice = s.user(1, "alice");
    s.renew(alice, &token.hmac, -1).unwrap();
}

#[test]
fn token_creation_is_deterministic() {
    let token = || {
        let mut s = Secured::start(&[KEY]);
        let alice = s.user(1, "alice");
        s.create(alice, own_token()).unwrap()
    };
    assert_eq!(token(), token());
}
