//! SCRAM password hashing and proofs (RFC 5802; Kafka's `ScramFormatter` and `ScramMechanism`).

use std::fmt;

use bytes::Bytes;
use hmac::{Hmac, KeyInit, Mac};
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialUpsertion;
use sha2::{Digest as _, Sha256, Sha512};

/// The iteration count for new credentials, which is Kafka's minimum
/// (`ScramMechanism.minIterations`).
pub const ITERATIONS: i32 = 4096;

/// A SCRAM mechanism.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ScramMechanism {
    /// SCRAM-SHA-256.
    Sha256,
    /// SCRAM-SHA-512.
    Sha512,
}

impl ScramMechanism {
    /// All SCRAM mechanisms.
    pub const ALL: [Self; 2] = [Self::Sha256, Self::Sha512];

    /// Returns the mechanism's name, such as `SCRAM-SHA-256`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sha256 => "SCRAM-SHA-256",
            Self::Sha512 => "SCRAM-SHA-512",
        }
    }

    /// Returns the mechanism's id in requests and metadata records.
    pub const fn id(self) -> i8 {
        match self {
            Self::Sha256 => 1,
            Self::Sha512 => 2,
        }
    }

    /// Returns the mechanism with this id.
    pub fn of_id(id: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.id() == id)
    }

    /// Computes the HMAC of `text`.
    pub fn hmac(self, key: &[u8], text: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => mac::<Hmac<Sha256>>(key, text),
            Self::Sha512 => mac::<Hmac<Sha512>>(key, text),
        }
    }

    /// Computes the hash of `bytes`.
    pub fn hash(self, bytes: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => Sha256::digest(bytes).to_vec(),
            Self::Sha512 => Sha512::digest(bytes).to_vec(),
        }
    }

    /// Computes the `SaltedPassword`, which a client sends to create a credential.
    pub fn salt(self, password: &str, salt: &[u8], iterations: i32) -> Vec<u8> {
        match self {
            Self::Sha256 => salted::<Hmac<Sha256>>(password.as_bytes(), salt, iterations),
            Self::Sha512 => salted::<Hmac<Sha512>>(password.as_bytes(), salt, iterations),
        }
    }

    /// Builds the AlterUserScramCredentials entry that sets a user's password. The salt is derived
    /// from the user name and `seed`, so it is deterministic.
    pub fn upsertion(self, user: &str, password: &str, seed: &[u8]) -> ScramCredentialUpsertion {
        let salt = &self.hmac(seed, user.as_bytes())[..16];
        ScramCredentialUpsertion::default()
            .with_name(user.to_owned().into())
            .with_mechanism(self.id())
            .with_iterations(ITERATIONS)
            .with_salt(Bytes::copy_from_slice(salt))
            .with_salted_password(self.salt(password, salt, ITERATIONS).into())
    }

    /// Computes the `ClientProof` and `ServerSignature` for a salted password and an `AuthMessage`.
    pub fn prove(self, salted: &[u8], auth_message: &str) -> (Vec<u8>, Vec<u8>) {
        let mut proof = self.hmac(salted, b"Client Key");
        let signature = self.hmac(&self.hash(&proof), auth_message.as_bytes());
        xor(&mut proof, &signature);
        let server_key = self.hmac(salted, b"Server Key");
        (proof, self.hmac(&server_key, auth_message.as_bytes()))
    }

    /// Derives the stored credential from a salted password.
    pub fn credential(self, salted: &[u8], salt: Bytes, iterations: i32) -> ScramCredential {
        ScramCredential {
            salt,
            stored_key: self.hash(&self.hmac(salted, b"Client Key")).into(),
            server_key: self.hmac(salted, b"Server Key").into(),
            iterations,
        }
    }
}

fn mac<M: Mac + KeyInit>(key: &[u8], text: &[u8]) -> Vec<u8> {
    let mac = M::new_from_slice(key).expect("HMAC accepts keys of any length");
    mac.chain_update(text).finalize().into_bytes().to_vec()
}

fn salted<M: Mac + KeyInit + Clone>(password: &[u8], salt: &[u8], iterations: i32) -> Vec<u8> {
    let keyed = M::new_from_slice(password).expect("HMAC accepts keys of any length");
    let hash = |text: &[u8]| keyed.clone().chain_update(text).finalize().into_bytes();
    let mut last = hash(&[salt, &1_u32.to_be_bytes()].concat());
    let mut salted = last.to_vec();
    for _ in 1..iterations {
        last = hash(&last);
        xor(&mut salted, &last);
    }
    salted
}

/// XORs `others` into `bytes`.
pub fn xor(bytes: &mut [u8], others: &[u8]) {
    for (byte, other) in bytes.iter_mut().zip(others) {
        *byte ^= other;
    }
}

/// Compares two secrets in constant time.
pub fn constant_time_eq(secret: &[u8], other: &[u8]) -> bool {
    let hash = |bytes: &[u8]| Hmac::<Sha256>::new_from_slice(b"klamm").map(|mac| mac.chain_update(bytes));
    match (hash(secret), hash(other)) {
        (Ok(mac), Ok(other)) => mac.verify(&other.finalize().into_bytes()).is_ok(),
        _ => false,
    }
}

/// The stored form of a user's password (`ScramCredential`).
#[derive(Clone, PartialEq, Eq)]
pub struct ScramCredential {
    /// The salt.
    pub salt: Bytes,
    /// The key with which the broker verifies a client's proof.
    pub stored_key: Bytes,
    /// The key with which the broker authenticates itself to the client.
    pub server_key: Bytes,
    /// The iteration count.
    pub iterations: i32,
}

/// Omits the secrets.
impl fmt::Debug for ScramCredential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ScramCredential").field("iterations", &self.iterations).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The exchange in RFC 7677, section 3.
    #[test]
    fn scram_sha_256_matches_rfc_7677_vector() {
        let salt = b"\x5b\x6d\x99\x68\x9d\x12\x35\x8e\xec\xa0\x4b\x14\x12\x36\xfa\x81";
        let sha256 = ScramMechanism::Sha256;
        let credential = sha256.credential(&sha256.salt("pencil", salt, 4096), salt.as_slice().into(), 4096);
        let auth_message = b"n=user,r=rOprNGfwEbeRWgbNEkqO,\
            r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,\
            c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        let signature = sha256.hmac(&credential.server_key, auth_message);
        // v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=
        assert_eq!(signature[..6], [0xea, 0xba, 0xe2, 0x4d, 0x10, 0x62]);
        assert_eq!(format!("{credential:?}"), "ScramCredential { iterations: 4096, .. }");
    }

    #[test]
    fn constant_time_eq_compares_whole_secrets() {
        assert!(constant_time_eq(b"secret", b"secret") && constant_time_eq(b"", b""));
        assert!(
            !constant_time_eq(b"secret", b"secret2")
                && !constant_time_eq(b"secret", b"Secret")
                && !constant_time_eq(b"", b"s")
        );
    }
}
