//! The SASL mechanisms and their token exchanges.

use klamm_common::config::{broker, plain_users};
use klamm_common::scram::ScramMechanism;
use klamm_common::{Ctx, Principal, WallTime};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

#[cfg(feature = "oauth")]
use super::oauthbearer;
use super::{plain, scram};
use crate::config::BrokerConfig;
use crate::services::BrokerServices;

/// A SASL mechanism.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mechanism {
    Plain,
    Scram(ScramMechanism),
    #[cfg(feature = "oauth")]
    OAuthBearer,
}

impl Mechanism {
    const ALL: &[Self] = &[
        Self::Plain,
        Self::Scram(ScramMechanism::Sha256),
        Self::Scram(ScramMechanism::Sha512),
        #[cfg(feature = "oauth")]
        Self::OAuthBearer,
    ];

    /// Returns the mechanism's name, such as `PLAIN`.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(mechanism) => mechanism.name(),
            #[cfg(feature = "oauth")]
            Self::OAuthBearer => klamm_common::config::OAUTHBEARER,
        }
    }

    /// Returns the mechanisms that are enabled on a listener.
    pub(super) fn enabled(config: &BrokerConfig, listener: &str) -> Vec<Self> {
        let names = config.layers().get_for_listener(listener, "", broker::SASL_ENABLED_MECHANISMS);
        let user = |name: &String| Self::ALL.iter().find(|mechanism| mechanism.name() == name);
        names.iter().filter_map(user).copied().collect()
    }
}

/// The result of evaluating a client token.
#[derive(Debug)]
pub(super) enum Progress {
    /// The exchange continues with this challenge.
    Continue { challenge: Vec<u8> },
    /// The token is rejected with an error challenge. The client must acknowledge it or send
    /// another token.
    #[cfg_attr(not(feature = "oauth"), expect(dead_code, reason = "only OAUTHBEARER fails this way"))]
    Rejected {
        message: String,
        cause: String,
        /// The JWKS URL and key ID, if the token's signing key is unknown.
        missing_key: Option<(StrBytes, StrBytes)>,
    },
    /// The client is authenticated, and receives this final message.
    Done { user: AuthenticatedUser, final_message: Vec<u8> },
}

/// The identity that a client has proved.
#[derive(Debug, Clone)]
pub(super) struct AuthenticatedUser {
    pub(super) principal: Principal,
    /// The expiry time of the credential, or `None` if it does not expire.
    pub(super) expires_at: Option<WallTime>,
}

impl AuthenticatedUser {
    /// Returns a password-authenticated user.
    pub(super) fn user(name: &str) -> Self {
        Self { principal: Principal::user(name.to_owned().into()), expires_at: None }
    }
}

/// The reason that authentication failed.
#[derive(Debug)]
pub(super) enum AuthenticationError {
    /// The message is sent to the client.
    Public(String),
    /// The message is not sent to the client, because it could reveal which users exist.
    Private(String),
    /// The client acknowledged [`Progress::Rejected`], and is sent the same error again.
    #[cfg_attr(not(feature = "oauth"), expect(dead_code, reason = "only OAUTHBEARER fails this way"))]
    Acknowledged(String),
    /// The connection closes immediately without a response, because Kafka throws an unexpected
    /// exception here.
    #[cfg_attr(not(feature = "oauth"), expect(dead_code, reason = "only OAUTHBEARER fails this way"))]
    Fatal(String),
}

/// The server side of a SASL token exchange.
#[derive(Debug, Clone)]
pub(super) enum Exchange {
    Plain,
    Scram(Box<scram::Exchange>),
    #[cfg(feature = "oauth")]
    OAuthBearer(oauthbearer::Exchange),
}

impl Exchange {
    pub(super) fn new(mechanism: Mechanism) -> Self {
        match mechanism {
            Mechanism::Plain => Self::Plain,
            Mechanism::Scram(mechanism) => Self::Scram(Box::new(scram::Exchange::new(mechanism))),
            #[cfg(feature = "oauth")]
            Mechanism::OAuthBearer => Self::OAuthBearer(oauthbearer::Exchange::default()),
        }
    }

    /// Evaluates the client's next token. `jwks` has the JSON Web Key Sets by URL.
    #[cfg_attr(
        not(feature = "oauth"),
        expect(unused_variables, reason = "only OAUTHBEARER uses the key sets")
    )]
    pub(super) fn evaluate_response(
        &mut self,
        services: &BrokerServices,
        listener: &str,
        jwks: &SortedMap<StrBytes, StrBytes>,
        ctx: &mut Ctx<'_>,
        token: &[u8],
    ) -> Result<Progress, AuthenticationError> {
        match self {
            Self::Plain => {
                let config = services.config.layers().listener_property(listener, "plain.sasl.jaas.config");
                let users = config.and_then(|config| plain_users(config).ok()).unwrap_or_default();
                plain::authenticate(token, &users)
            }
            Self::Scram(exchange) => exchange.evaluate_response(services, ctx.rng, token),
            #[cfg(feature = "oauth")]
            Self::OAuthBearer(exchange) => exchange.evaluate_response(services, listener, jwks, ctx, token),
        }
    }
}
