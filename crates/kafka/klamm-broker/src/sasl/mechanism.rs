//! The SASL mechanisms and their token exchanges.

use klamm_common::config::{broker, plain_users};
use klamm_common::sasl_outcome::{AuthenticationError, Progress};
use klamm_common::scram::ScramMechanism;
use klamm_common::{ConnectionId, Ctx, WallTime, sasl};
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

    /// Returns the outcome of the client's next token. In a replay the token is masked, and the
    /// outcome comes from the recording. `jwks` has the JSON Web Key Sets by URL.
    pub(super) fn outcome(
        &mut self,
        services: &BrokerServices,
        listener: &str,
        jwks: &SortedMap<StrBytes, StrBytes>,
        ctx: &mut Ctx<'_>,
        connection: ConnectionId,
        token: &[u8],
    ) -> Result<Progress, AuthenticationError> {
        if let Some(recorded) = ctx.trace.sasl_outcomes.take_replayed(connection) {
            for _ in 0..recorded.nonces {
                sasl::nonce(ctx.rng);
            }
            return recorded.result;
        }
        let (now, mut nonces) = (ctx.wall, 0);
        let mut next_nonce = || {
            nonces += 1;
            sasl::nonce(ctx.rng)
        };
        let result = self.evaluate_response(services, listener, jwks, now, &mut next_nonce, token);
        ctx.trace.sasl_outcomes.push_evaluated(connection, nonces, &result);
        result
    }

    #[cfg_attr(
        not(feature = "oauth"),
        expect(unused_variables, reason = "only OAUTHBEARER uses the key sets and the time")
    )]
    fn evaluate_response(
        &mut self,
        services: &BrokerServices,
        listener: &str,
        jwks: &SortedMap<StrBytes, StrBytes>,
        now: WallTime,
        next_nonce: &mut dyn FnMut() -> String,
        token: &[u8],
    ) -> Result<Progress, AuthenticationError> {
        match self {
            Self::Plain => {
                let config = services.config.layers().listener_property(listener, "plain.sasl.jaas.config");
                let users = config.and_then(|config| plain_users(config).ok()).unwrap_or_default();
                plain::authenticate(token, &users)
            }
            Self::Scram(exchange) => exchange.evaluate_response(services, next_nonce, token),
            #[cfg(feature = "oauth")]
            Self::OAuthBearer(exchange) => exchange.evaluate_response(services, listener, jwks, now, token),
        }
    }
}
