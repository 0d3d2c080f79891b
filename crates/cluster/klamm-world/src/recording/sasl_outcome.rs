//! Encoding and decoding of the outcomes of SASL tokens.

use klamm_common::sasl_outcome::{AuthenticatedUser, AuthenticationError, Progress, SaslOutcome};
use klamm_common::{Principal, WallTime};

use super::codec::{Decoded, Decoder, Encoder, invalid};
use super::value::{Value, fields, variants};

fields! {
    SaslOutcome { connection, nonces, result }
    AuthenticatedUser { principal, expires_at }
    Principal { kind, name, by_token }
    WallTime { 0 }
}

variants! {
    Progress {
        0 Continue { challenge: challenge }
        1 Rejected { message: message, cause: cause, missing_key: missing_key }
        2 Done { user: user, final_message: final_message }
    }
    AuthenticationError {
        0 Public { 0: message }
        1 Private { 0: message }
        2 Acknowledged { 0: message }
        3 Fatal { 0: message }
    }
}

impl<T: Value, E: Value> Value for Result<T, E> {
    fn put(&self, to: &mut Encoder) {
        self.is_ok().put(to);
        match self {
            Ok(value) => value.put(to),
            Err(error) => error.put(to),
        }
    }

    fn take(from: &mut Decoder) -> Decoded<Self> {
        Ok(if bool::take(from)? { Ok(T::take(from)?) } else { Err(E::take(from)?) })
    }
}
