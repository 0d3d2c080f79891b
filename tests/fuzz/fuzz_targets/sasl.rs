//! SASL authentication: no input authenticates without the password. Also round-trips the users of
//! a JAAS configuration.

#![no_main]

use std::cell::RefCell;

use klamm_common::config::{plain_jaas_config, plain_users};
use klamm_common::{ConnectionId, NodeId, Timestamp};
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialUpsertion;
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, ResponseKind, SaslAuthenticateRequest, SaslHandshakeRequest,
};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::{BrokerSpec, ClientRequest, Command, Input, Output, SaslState, World, WorldSettings};
use libfuzzer_sys::fuzz_target;

const BROKER: NodeId = NodeId(1);
/// Random enough that the fuzzer cannot guess it.
const PASSWORD: &str = "7wq0Zr3xLk9uVb5n";
/// The separator between the client's two SASL messages.
const NEXT: u8 = 0xff;
/// The number of authentication attempts after which the cluster is recreated.
const MAX_ATTEMPTS: u64 = 100_000;

/// A cluster with SASL credentials for the user alice.
struct Fixture {
    world: World,
    now: Timestamp,
    connections: u64,
}

impl Fixture {
    fn new() -> Self {
        let users = plain_jaas_config([("alice", PASSWORD)]);
        let config = [
            ("listener.name.fuzz.plain.sasl.jaas.config", &*users),
            ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"),
            ("connection.failed.authentication.delay.ms", "0"),
        ];
        let broker = BrokerSpec { node: BROKER, host: "localhost".into(), port: 9092, rack: None };
        let settings = WorldSettings {
            brokers: vec![broker],
            config: config.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
            trace_capacity: 0,
            ..WorldSettings::default()
        };
        let world = World::new(settings, [].into());
        let mut fixture = Self { world, now: Timestamp::ZERO, connections: 0 };
        for node in [NodeId(WorldSettings::FIRST_CONTROLLER), BROKER] {
            fixture.input(Input::Command(Command::Start(node)));
        }
        fixture.advance_until(|world| world.is_ready());
        let alice = ScramCredentialUpsertion::default()
            .with_name("alice".into())
            .with_mechanism(1)
            .with_iterations(4096)
            .with_salt(b"salt".to_vec().into())
            .with_salted_password(PASSWORD.as_bytes().to_vec().into());
        let request = AlterUserScramCredentialsRequest::default().with_upsertions(vec![alice]);
        let connection = fixture.connect(None);
        fixture.send(
            connection,
            ApiKey::AlterUserScramCredentials,
            0,
            Request::AlterUserScramCredentials(request),
        );
        fixture.advance_until(|world| world.is_user_known("alice"));
        fixture.input(Input::Disconnect { connection });
        fixture
    }

    fn input(&mut self, input: Input) -> Vec<Output> {
        let mut out = Vec::new();
        self.world.handle(self.now, input, &mut out);
        out
    }

    /// Advances time until the condition is true.
    fn advance_until(&mut self, condition: impl Fn(&World) -> bool) {
        while !condition(&self.world) {
            self.now = self.world.next_deadline().expect("a timer is pending");
            self.input(Input::Tick);
        }
    }

    fn connect(&mut self, login: Option<StrBytes>) -> ConnectionId {
        self.connections += 1;
        let connection = ConnectionId(self.connections);
        self.input(Input::Connect { connection, broker: BROKER, host: "stranger".into(), login });
        connection
    }

    fn send(
        &mut self,
        connection: ConnectionId,
        api_key: ApiKey,
        api_version: i16,
        request: Request,
    ) -> Vec<Output> {
        self.input(Input::Request(ClientRequest {
            connection,
            correlation_id: 0,
            api_key,
            api_version,
            client_id: None,
            request,
            inspected: None,
        }))
    }

    /// Sends a SASL token. Returns the broker's challenge, or `None` on an error.
    fn authenticate(&mut self, connection: ConnectionId, token: &[u8]) -> Option<Vec<u8>> {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.to_vec().into());
        let out = self.send(connection, ApiKey::SaslAuthenticate, 2, Request::SaslAuthenticate(request));
        let Some(Output::Response { response: Response::Other(response), .. }) = out.first() else {
            return None;
        };
        match &**response {
            ResponseKind::SaslAuthenticate(response) if response.error_code == 0 => {
                Some(response.auth_bytes.to_vec())
            }
            _ => None,
        }
    }
}

thread_local! {
    static FIXTURE: RefCell<Fixture> = RefCell::new(Fixture::new());
}

fuzz_target!(|data: &[u8]| {
    if let Ok(config) = str::from_utf8(data)
        && let Ok(users) = plain_users(config)
    {
        let written = plain_jaas_config(users.iter().map(|(name, password)| (&**name, &**password)));
        assert_eq!(plain_users(&written).expect("a generated JAAS configuration parses"), users);
    }
    let Some((first, token)) = data.split_first() else { return };
    FIXTURE.with_borrow_mut(|fixture| {
        if fixture.connections > MAX_ATTEMPTS {
            *fixture = Fixture::new();
        }
        let connection = fixture.connect(Some("FUZZ".into()));
        let mechanism = if first % 2 == 0 { "PLAIN" } else { "SCRAM-SHA-256" };
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        fixture.send(connection, ApiKey::SaslHandshake, 1, Request::SaslHandshake(request));
        let mut messages = token.splitn(2, |byte| *byte == NEXT);
        let challenge = fixture.authenticate(connection, messages.next().unwrap_or_default());
        if let (Some(challenge), Some(last)) = (challenge, messages.next()) {
            // An unauthenticated client knows only the nonce.
            let nonce = challenge.split(|byte| *byte == b',').next().unwrap_or_default();
            fixture.authenticate(connection, &[b"c=biws,", nonce, last].concat());
        }
        // There is no other connection.
        let is_open = fixture.world.connections() > 0;
        let is_authenticated = is_open && fixture.world.login_stage(connection) == SaslState::Over;
        assert!(!is_authenticated, "authenticated without the password");
        fixture.input(Input::Disconnect { connection });
    });
});
