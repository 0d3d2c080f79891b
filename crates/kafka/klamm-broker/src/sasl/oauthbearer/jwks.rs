//! JSON Web Key Sets (RFC 7517) and signature verification (RFC 7518).

use ring::signature::{
    self, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde_json::Value;

use super::json::decode;

/// A JWT signature algorithm.
#[derive(Debug, Clone, Copy)]
pub(super) struct Algorithm {
    name: &'static str,
    scheme: Scheme,
}

#[derive(Debug, Clone, Copy)]
enum Scheme {
    Rsa(&'static RsaParameters),
    /// The curve name and the size of a coordinate in bytes.
    Curve(&'static str, usize, &'static dyn VerificationAlgorithm),
    Edwards,
}

const ALGORITHMS: [Algorithm; 9] = [
    Algorithm { name: "RS256", scheme: Scheme::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256) },
    Algorithm { name: "RS384", scheme: Scheme::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384) },
    Algorithm { name: "RS512", scheme: Scheme::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512) },
    Algorithm { name: "PS256", scheme: Scheme::Rsa(&signature::RSA_PSS_2048_8192_SHA256) },
    Algorithm { name: "PS384", scheme: Scheme::Rsa(&signature::RSA_PSS_2048_8192_SHA384) },
    Algorithm { name: "PS512", scheme: Scheme::Rsa(&signature::RSA_PSS_2048_8192_SHA512) },
    Algorithm { name: "ES256", scheme: Scheme::Curve("P-256", 32, &signature::ECDSA_P256_SHA256_FIXED) },
    Algorithm { name: "ES384", scheme: Scheme::Curve("P-384", 48, &signature::ECDSA_P384_SHA384_FIXED) },
    Algorithm { name: "EdDSA", scheme: Scheme::Edwards },
];

impl Algorithm {
    /// Returns the algorithm with this name, such as `RS256`. `none` (unsigned) is not supported.
    pub(super) fn of(name: &str) -> Option<Self> {
        ALGORITHMS.into_iter().find(|known| known.name == name)
    }

    const fn key_type(self) -> &'static str {
        match self.scheme {
            Scheme::Rsa(_) => "RSA",
            Scheme::Curve(..) => "EC",
            Scheme::Edwards => "OKP",
        }
    }
}

/// A public key.
#[derive(Debug)]
pub(super) struct Key {
    id: Option<String>,
    algorithm: Option<String>,
    pub(super) is_for_signatures: bool,
    material: Material,
}

#[derive(Debug)]
enum Material {
    Rsa { n: Vec<u8>, e: Vec<u8> },
    Curve { name: String, x: Vec<u8>, y: Vec<u8> },
    Edwards { x: Vec<u8> },
}

/// Parses a JWKS, skipping unsupported key types. Returns `None` if `text` is not a key set.
pub(super) fn parse(text: &str) -> Option<Vec<Key>> {
    let set: Value = serde_json::from_str(text).ok()?;
    Some(set.get("keys")?.as_array()?.iter().filter_map(Key::parse).collect())
}

impl Key {
    fn parse(key: &Value) -> Option<Self> {
        let text = |name: &str| key.get(name).and_then(Value::as_str);
        let bytes = |name: &str| {
            let bytes = decode(text(name)?)?;
            // Strip the leading zeros that some encoders add to the number.
            let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
            Some(bytes[zeros..].to_vec())
        };
        let material = match text("kty")? {
            "RSA" => Material::Rsa { n: bytes("n")?, e: bytes("e")? },
            "EC" => Material::Curve { name: text("crv")?.to_owned(), x: bytes("x")?, y: bytes("y")? },
            "OKP" if text("crv") == Some("Ed25519") => Material::Edwards { x: decode(text("x")?)? },
            _ => return None,
        };
        let verifies = |uses: &Vec<Value>| uses.iter().any(|one| one.as_str() == Some("verify"));
        Some(Self {
            id: text("kid").map(str::to_owned),
            algorithm: text("alg").map(str::to_owned),
            is_for_signatures: text("use").is_none_or(|one| one == "sig")
                && key.get("key_ops").and_then(Value::as_array).is_none_or(verifies),
            material,
        })
    }

    /// Selects the verification key that matches a token's header (`VerificationJwkSelector`).
    pub(super) fn select<'a>(keys: &'a [Self], algorithm: Algorithm, id: Option<&str>) -> Option<&'a Self> {
        let is_candidate = |key: &&Self| {
            key.is_for_signatures
                && key.key_type() == algorithm.key_type()
                && (id.is_none() || key.id.as_deref() == id)
        };
        let mut found: Vec<_> = keys.iter().filter(is_candidate).collect();
        if found.len() > 1 {
            found.retain(|key| key.algorithm.as_deref().is_none_or(|name| name == algorithm.name));
        }
        if found.len() > 1
            && let Scheme::Curve(curve, ..) = algorithm.scheme
        {
            found.retain(|key| matches!(&key.material, Material::Curve { name, .. } if name == curve));
        }
        found.first().copied()
    }

    const fn key_type(&self) -> &'static str {
        match self.material {
            Material::Rsa { .. } => "RSA",
            Material::Curve { .. } => "EC",
            Material::Edwards { .. } => "OKP",
        }
    }

    pub(super) fn verify(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        match (&self.material, algorithm.scheme) {
            (Material::Rsa { n, e }, Scheme::Rsa(params)) => {
                RsaPublicKeyComponents { n, e }.verify(params, message, signature).is_ok()
            }
            (Material::Curve { name, x, y }, Scheme::Curve(curve, size, params)) => {
                if name != curve || x.len() > size || y.len() > size {
                    return false;
                }
                let mut point = vec![0; 1 + 2 * size];
                // The prefix of an uncompressed point.
                point[0] = 4;
                point[1 + size - x.len()..=size].copy_from_slice(x);
                point[1 + 2 * size - y.len()..].copy_from_slice(y);
                UnparsedPublicKey::new(params, point).verify(message, signature).is_ok()
            }
            (Material::Edwards { x }, Scheme::Edwards) => {
                UnparsedPublicKey::new(&signature::ED25519, x).verify(message, signature).is_ok()
            }
            _ => false,
        }
    }
}
