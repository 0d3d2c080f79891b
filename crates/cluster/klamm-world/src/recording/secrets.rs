//! Masks the secrets of settings and inputs before they are recorded.
//!
//! A masked input has the size of the original, and has the same effect in a replay:
//!
//! - No broker's behaviour depends on a secret configuration value, apart from authentication.
//! - For that, the recording has the [outcome](Input::SaslOutcome) of each SASL token.
//! - The HMAC of a delegation token is replaced with its HMAC under the masked key.

use bytes::Bytes;
use klamm_common::config::{broker, broker_key, listener_key};
use klamm_common::secrets::{MASK, is_secret_config, mask, mask_within};
use klamm_metadata::ConfigResourceKind;
use klamm_metadata::tokens::TokenKey;
use klamm_sim_client::scripted::ClientOp;
use klamm_wire::{Request, StrBytes};

use crate::input::{Command, Input};
use crate::settings::WorldSettings;
use crate::world::World;

/// The value of a secret setting in a recording.
const HIDDEN: &str = "[hidden]";

/// Returns the settings to record.
pub fn mask_settings(settings: &WorldSettings) -> WorldSettings {
    let mut masked = settings.clone();
    for (name, value) in masked.config.iter_mut() {
        // An empty `delegation.token.secret.key` disables tokens.
        let is_secret = is_secret_config(name) && !value.trim().is_empty();
        let is_url = name.ends_with(".url");
        if is_secret {
            HIDDEN.clone_into(value);
        } else if is_url {
            *value = mask_within(value);
        }
    }
    masked
}

/// Returns what to record instead of the input that `world` handles next, or `None` if the input
/// cannot have a secret.
pub fn mask_input(world: &World, input: &Input) -> Option<Input> {
    let mut input = can_have_secret(input).then(|| input.clone())?;
    match &mut input {
        Input::Command(Command::AddClient(spec)) => {
            let credentials = spec.settings_mut()?.login.as_mut()?;
            credentials.password = mask(&credentials.password).into();
        }
        // A key set can include private keys, and a replay verifies no token.
        Input::Command(Command::SetKeys { url, keys }) => {
            (*url, *keys) = (mask_within(url).into(), StrBytes::default());
        }
        input => mask_request(world, request_of(input)?),
    }
    Some(input)
}

/// Masks the secrets that a request sets for a broker's plugins, before the world handles it.
/// Nothing can read them back, and the trace would show them, because it hides only the keys that
/// it knows.
pub fn mask_plugin_secrets(input: &mut Input) {
    if let Some(request) = request_of(input) {
        let is_unknown = |name: &str| broker_key(name).or_else(|| listener_key(name)).is_none();
        mask_configs(request, |name| is_unknown(name) && is_secret_config(name));
    }
}

fn can_have_secret(input: &Input) -> bool {
    match input {
        Input::Request(sent) => matches!(
            sent.request,
            Request::AlterConfigs(_)
                | Request::AlterUserScramCredentials(_)
                | Request::CreateTopics(_)
                | Request::ExpireDelegationToken(_)
                | Request::IncrementalAlterConfigs(_)
                | Request::RenewDelegationToken(_)
                | Request::SaslAuthenticate(_)
        ),
        Input::Command(Command::AddClient(_) | Command::Client { .. } | Command::SetKeys { .. }) => true,
        _ => false,
    }
}

/// Returns the request of an external or a simulated client.
fn request_of(input: &mut Input) -> Option<&mut Request> {
    match input {
        Input::Request(sent) => Some(&mut sent.request),
        Input::Command(Command::Client { op, .. }) => match &mut **op {
            ClientOp::Request(op) => Some(&mut *op.request),
            _ => None,
        },
        _ => None,
    }
}

fn mask_request(world: &World, request: &mut Request) {
    match request {
        Request::SaslAuthenticate(request) => request.auth_bytes = mask_bytes(&request.auth_bytes),
        Request::AlterUserScramCredentials(request) => {
            for upsertion in &mut request.upsertions {
                upsertion.salt = mask_bytes(&upsertion.salt);
                upsertion.salted_password = mask_bytes(&upsertion.salted_password);
            }
        }
        Request::RenewDelegationToken(request) => request.hmac = mask_hmac(world, &request.hmac),
        Request::ExpireDelegationToken(request) => request.hmac = mask_hmac(world, &request.hmac),
        request => mask_configs(request, is_secret_config),
    }
}

fn mask_configs(request: &mut Request, is_secret: impl Fn(&str) -> bool) {
    let mask_value = |name: &str, value: &mut Option<StrBytes>| {
        if let Some(value) = value.as_mut().filter(|_| is_secret(name)) {
            *value = mask(value).into();
        }
    };
    // The keys of a logger resource are class names, and its values are log levels.
    let logger = ConfigResourceKind::BrokerLogger.code();
    match request {
        Request::AlterConfigs(request) => {
            let resources = request.resources.iter_mut().filter(|resource| resource.resource_type != logger);
            for config in resources.flat_map(|resource| &mut resource.configs) {
                mask_value(&config.name, &mut config.value);
            }
        }
        Request::IncrementalAlterConfigs(request) => {
            let resources = request.resources.iter_mut().filter(|resource| resource.resource_type != logger);
            for config in resources.flat_map(|resource| &mut resource.configs) {
                mask_value(&config.name, &mut config.value);
            }
        }
        Request::CreateTopics(request) => {
            for config in request.topics.iter_mut().flat_map(|topic| &mut topic.configs) {
                mask_value(&config.name, &mut config.value);
            }
        }
        _ => {}
    }
}

/// Returns the HMAC that selects the same delegation token in a replay, or none.
fn mask_hmac(world: &World, hmac: &[u8]) -> Bytes {
    let in_replay = || {
        let secret = world.settings().config.get(broker::DELEGATION_TOKEN_SECRET_KEY.name())?;
        let (key, nodes) = (TokenKey::new(secret.trim())?, world.all_nodes());
        // The node that handles the request can be ahead of any other one, or behind it.
        let of_controllers = nodes.controllers().map(|(_, controller)| controller.image());
        let mut images = of_controllers.chain(nodes.brokers().map(|(_, broker)| broker.image()));
        let token = images.find_map(|image| key.find(&image.tokens, hmac))?;
        Some(TokenKey::new(HIDDEN)?.hmac(&token.id))
    };
    in_replay().unwrap_or_else(|| mask_bytes(hmac))
}

fn mask_bytes(secret: &[u8]) -> Bytes {
    vec![MASK; secret.len()].into()
}
