//! Sends every kind of request that carries a secret.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use klamm_common::sasl::{Mechanism, SaslClientExchange};
use klamm_common::scram::ScramMechanism;
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::{
    AlterConfigsRequest, AlterUserScramCredentialsRequest, CreateDelegationTokenRequest,
    ExpireDelegationTokenRequest, IncrementalAlterConfigsRequest, RenewDelegationTokenRequest, ResponseKind,
    SaslAuthenticateRequest, SaslHandshakeRequest, alter_configs_request, incremental_alter_configs_request,
};
use klamm_wire::{ApiKey, Request, RequestHeader};

use super::{MARKER, secret};

const SHA_256: Mechanism = Mechanism::Scram(ScramMechanism::Sha256);
const SHA_512: Mechanism = Mechanism::Scram(ScramMechanism::Sha512);
const BROKER_RESOURCE: i8 = 4;

/// A client that keeps the secrets that it sends or receives, and that do not contain the marker.
pub(super) struct Client {
    address: String,
    stream: TcpStream,
    /// The version of SaslHandshake. After version 0, tokens are raw frames.
    handshake_version: i16,
    pub(super) secrets: Vec<Vec<u8>>,
}

impl Client {
    pub(super) fn new(address: &str) -> Self {
        let stream = TcpStream::connect(address).unwrap();
        Self { address: address.to_owned(), stream, handshake_version: 1, secrets: Vec::new() }
    }

    /// Authenticates as alice with each mechanism, with valid and with invalid credentials.
    pub(super) fn authenticate_in_every_way(&mut self) {
        for version in [0, 1] {
            self.handshake_version = version;
            for mechanism in [Mechanism::Plain, SHA_256, SHA_512] {
                assert!(!self.reconnect().authenticate(mechanism, "alice", &secret("guess"), false));
                assert!(self.reconnect().authenticate(mechanism, "alice", &secret("user"), false));
            }
        }
        let part = |json: &str| BASE64_URL_SAFE_NO_PAD.encode(json);
        let claims = part(&format!(r#"{{"sub":"bob","exp":4000000000,"jti":"{MARKER}"}}"#));
        for (token, is_valid) in
            [(secret("opaque"), false), (part(r#"{"alg":"none"}"#) + "." + &claims + ".", true)]
        {
            self.reconnect().handshake("OAUTHBEARER");
            let challenge = self.send_token(format!("n,,\x01auth=Bearer {token}\x01\x01").into_bytes());
            assert_eq!(challenge.unwrap().is_empty(), is_valid);
        }
        // The second exchange is a re-authentication.
        self.reconnect();
        for _ in 0..2 {
            assert!(self.authenticate(SHA_256, "alice", &secret("user"), false));
        }
    }

    /// Authenticates with PLAIN and with SCRAM.
    pub(super) fn authenticate_as_alice(&mut self) {
        for mechanism in [Mechanism::Plain, SHA_256] {
            assert!(self.reconnect().authenticate(mechanism, "alice", &secret("user"), false));
        }
    }

    /// Sets a SCRAM credential, and the password-typed configuration of broker 1.
    pub(super) fn alter_credentials(&mut self) {
        let upsertion = ScramMechanism::Sha512.upsertion("carol", &secret("scram"), b"seed");
        let stored =
            ScramMechanism::Sha512.credential(&upsertion.salted_password, upsertion.salt.clone(), 4096);
        let derived = [&upsertion.salt, &upsertion.salted_password, &stored.stored_key, &stored.server_key];
        self.secrets.extend(derived.map(|bytes| bytes.to_vec()));
        let request = AlterUserScramCredentialsRequest::default().with_upsertions(vec![upsertion]);
        let response = self.call(ApiKey::AlterUserScramCredentials, 0, request.into());
        assert!(
            matches!(response, ResponseKind::AlterUserScramCredentials(it) if it.results[0].error_code == 0)
        );

        for name in ["listener.name.other.ssl.keystore.key", "sasl.jaas.config", "my.plugin.api.secret"] {
            let config = alter_configs_request::AlterableConfig::default()
                .with_name(name.into())
                .with_value(Some(secret("config").into()));
            let resource = alter_configs_request::AlterConfigsResource::default()
                .with_resource_type(BROKER_RESOURCE)
                .with_resource_name("1".into())
                .with_configs(vec![config]);
            let request = AlterConfigsRequest::default().with_resources(vec![resource]);
            let response = self.call(ApiKey::AlterConfigs, 2, request.into());
            assert!(matches!(response, ResponseKind::AlterConfigs(it) if it.responses[0].error_code == 0));

            let config = incremental_alter_configs_request::AlterableConfig::default()
                .with_name(name.into())
                .with_value(Some(secret("incremental").into()));
            let resource = incremental_alter_configs_request::AlterConfigsResource::default()
                .with_resource_type(BROKER_RESOURCE)
                .with_resource_name("1".into())
                .with_configs(vec![config]);
            let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
            let response = self.call(ApiKey::IncrementalAlterConfigs, 1, request.into());
            assert!(
                matches!(response, ResponseKind::IncrementalAlterConfigs(it) if it.responses[0].error_code == 0)
            );
        }
    }

    /// Creates a delegation token, renews it, authenticates with it, and removes it.
    pub(super) fn use_delegation_token(&mut self) {
        let response =
            self.call(ApiKey::CreateDelegationToken, 2, CreateDelegationTokenRequest::default().into());
        let ResponseKind::CreateDelegationToken(token) = response else { panic!("{response:?}") };
        self.secrets.push(token.hmac.to_vec());
        let request = RenewDelegationTokenRequest::default().with_hmac(token.hmac.clone());
        let response = self.call(ApiKey::RenewDelegationToken, 2, request.into());
        assert!(matches!(response, ResponseKind::RenewDelegationToken(it) if it.error_code == 0));

        let mut worker = Self::new(&self.address);
        assert!(worker.authenticate(SHA_256, &token.token_id, &BASE64_STANDARD.encode(&token.hmac), true));
        self.secrets.append(&mut worker.secrets);

        let request =
            ExpireDelegationTokenRequest::default().with_hmac(token.hmac).with_expiry_time_period_ms(-1);
        let response = self.call(ApiKey::ExpireDelegationToken, 2, request.into());
        assert!(matches!(response, ResponseKind::ExpireDelegationToken(it) if it.error_code == 0));
    }

    fn reconnect(&mut self) -> &mut Self {
        self.stream = TcpStream::connect(&self.address).unwrap();
        self
    }

    /// Returns whether the broker accepts the credentials.
    fn authenticate(&mut self, mechanism: Mechanism, user: &str, password: &str, is_token: bool) -> bool {
        self.handshake(mechanism.name());
        let (mut exchange, first) =
            SaslClientExchange::start(mechanism, user, password, is_token, secret("nonce"));
        let mut next = Some(first);
        while let Some(token) = next {
            let Some(challenge) = self.send_token(token.clone()) else { return false };
            for message in [&token, &challenge] {
                let attributes = message.split(|byte| *byte == b',');
                let is_derived = |it: &&[u8]| matches!(it, [b's' | b'p' | b'v', b'=', ..]);
                self.secrets.extend(
                    attributes.filter(is_derived).map(|it| BASE64_STANDARD.decode(&it[2..]).unwrap()),
                );
            }
            next = exchange.evaluate_challenge(password, &challenge).unwrap();
        }
        true
    }

    fn handshake(&mut self, mechanism: &'static str) {
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        self.call(ApiKey::SaslHandshake, self.handshake_version, request.into());
    }

    /// Returns the broker's challenge, or `None` if the authentication has failed.
    fn send_token(&mut self, token: Vec<u8>) -> Option<Vec<u8>> {
        if self.handshake_version == 0 {
            return self
                .round_trip(&[&u32::try_from(token.len()).unwrap().to_be_bytes(), &token[..]].concat());
        }
        let request = SaslAuthenticateRequest::default().with_auth_bytes(token.into());
        let response = self.call(ApiKey::SaslAuthenticate, 2, request.into());
        let ResponseKind::SaslAuthenticate(response) = response else { panic!("{response:?}") };
        (response.error_code == 0).then(|| response.auth_bytes.to_vec())
    }

    fn call(&mut self, api_key: ApiKey, api_version: i16, request: Request) -> ResponseKind {
        let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
        let response = self.round_trip(&encode_request(&header, &request).unwrap()).unwrap();
        decode_response(api_key, api_version, response.into()).unwrap().1
    }

    fn round_trip(&mut self, frame: &[u8]) -> Option<Vec<u8>> {
        self.stream.write_all(frame).unwrap();
        let mut len = [0; 4];
        self.stream.read_exact(&mut len).ok()?;
        let mut response = vec![0; u32::from_be_bytes(len) as usize];
        self.stream.read_exact(&mut response).unwrap();
        Some(response)
    }
}
