//! Reads stores in Java's JKS format.
//!
//! A store is a list of entries, followed by a SHA-1 digest that is keyed with the store password.
//! Each private key is encrypted separately, with a SHA-1 key stream. The `jks` crate is not used,
//! because it allocates whatever length a damaged file declares.

use pkcs8::der::asn1::{AnyRef, OctetStringRef};
use pkcs8::der::{Decode as _, Reader as _};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use sha1::{Digest as _, Sha1};

use crate::tls::stores::Identity;

/// The first bytes of a JKS file.
pub(crate) const MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
/// The constant that the format adds to the password in the store's digest.
const DIGEST_SALT: &[u8] = b"Mighty Aphrodite";
const DIGEST_BYTES: usize = 20;
const PRIVATE_KEY_TAG: u32 = 1;
const TRUSTED_CERTIFICATE_TAG: u32 = 2;
const DAMAGED: &str = "the JKS store is truncated or damaged; copy or create it again";

/// A private key with its certificate chain, or a trusted certificate.
struct Entry<'a> {
    alias: &'a [u8],
    encrypted_key: Option<&'a [u8]>,
    certificates: Vec<&'a [u8]>,
}

/// Returns the first private key in alias order, with its certificate chain. The key's password
/// defaults to the store's.
pub(crate) fn identity(bytes: &[u8], password: &str, key_password: Option<&str>) -> Result<Identity, String> {
    let entries = read(bytes, Some(password))?;
    let keys = entries.iter().filter(|entry| !entry.certificates.is_empty());
    let (entry, encrypted) = keys
        .filter_map(|entry| Some((entry, entry.encrypted_key?)))
        .min_by_key(|(entry, _)| entry.alias)
        .ok_or("the store contains no private key with a certificate")?;
    let encrypted = encrypted_data(encrypted).map_err(|_| DAMAGED)?;
    let key = decrypt(encrypted, key_password.unwrap_or(password)).ok_or(match key_password {
        Some(_) => "cannot decrypt the private key with ssl.key.password; correct the password",
        None => "the private key has a different password than the store; set ssl.key.password",
    })?;
    let chain = entry.certificates.iter().map(|der| CertificateDer::from(der.to_vec()));
    Ok(Identity { chain: chain.collect(), key: PrivatePkcs8KeyDer::from(key) })
}

/// Returns the certificates that Java trusts in a store: the trusted entries, and the leaf
/// certificate of each private key. Without a password, the digest is not checked, as in Java.
pub(crate) fn trusted(bytes: &[u8], password: Option<&str>) -> Result<Vec<CertificateDer<'static>>, String> {
    let entries = read(bytes, password)?;
    let leaves = entries.iter().filter_map(|entry| entry.certificates.first());
    let trusted: Vec<_> = leaves.map(|der| CertificateDer::from(der.to_vec())).collect();
    if trusted.is_empty() {
        return Err("the store is empty; add a certificate with `keytool -importcert`".to_owned());
    }
    Ok(trusted)
}

fn read<'a>(bytes: &'a [u8], password: Option<&str>) -> Result<Vec<Entry<'a>>, String> {
    let mut input = Input(bytes);
    let entries = input.entries().ok_or(DAMAGED)?;
    let content = &bytes[..bytes.len() - input.0.len()];
    let digest = input.take(DIGEST_BYTES).ok_or(DAMAGED)?;
    if password.is_some_and(|password| hash(password, &[DIGEST_SALT, content]) != digest) {
        return Err("incorrect password; set the password with which the store was created".to_owned());
    }
    Ok(entries)
}

/// Returns the data of an `EncryptedPrivateKeyInfo`. JKS has only one algorithm.
fn encrypted_data(der: &[u8]) -> pkcs8::der::Result<&[u8]> {
    AnyRef::from_der(der)?.sequence(|fields| {
        let _algorithm: AnyRef<'_> = fields.decode()?;
        Ok(fields.decode::<&OctetStringRef>()?.as_bytes())
    })
}

/// Decrypts a salt, a ciphertext and a checksum. Returns `None` if the checksum does not match.
fn decrypt(data: &[u8], password: &str) -> Option<Vec<u8>> {
    let (salt, rest) = data.split_first_chunk::<DIGEST_BYTES>()?;
    let (ciphertext, checksum) = rest.split_last_chunk::<DIGEST_BYTES>()?;
    let blocks = std::iter::successors(Some(*salt), |previous| Some(hash(password, &[previous])));
    let key: Vec<u8> = ciphertext.iter().zip(blocks.skip(1).flatten()).map(|(a, b)| a ^ b).collect();
    (hash(password, &[&key]) == *checksum).then_some(key)
}

/// Returns the SHA-1 digest of the password in UTF-16, followed by `parts`.
fn hash(password: &str, parts: &[&[u8]]) -> [u8; DIGEST_BYTES] {
    let password: Vec<u8> = password.encode_utf16().flat_map(u16::to_be_bytes).collect();
    parts.iter().fold(Sha1::new_with_prefix(password), Sha1::chain_update).finalize().into()
}

/// The unread part of a store. Every method returns `None` if the data is invalid or too short.
struct Input<'a>(&'a [u8]);

impl<'a> Input<'a> {
    fn entries(&mut self) -> Option<Vec<Entry<'a>>> {
        self.take(MAGIC.len())?;
        let version = self.int().filter(|version| matches!(version, 1 | 2))?;
        (0..self.int()?).map(|_| self.entry(version)).collect()
    }

    fn entry(&mut self, version: u32) -> Option<Entry<'a>> {
        let (tag, alias, _creation_time) = (self.int()?, self.string()?, self.take(8)?);
        let (encrypted_key, count) = match tag {
            PRIVATE_KEY_TAG => (Some(self.bytes()?), self.int()?),
            TRUSTED_CERTIFICATE_TAG => (None, 1),
            _ => return None,
        };
        let certificates = (0..count).map(|_| self.certificate(version)).collect::<Option<_>>()?;
        Some(Entry { alias, encrypted_key, certificates })
    }

    fn certificate(&mut self, version: u32) -> Option<&'a [u8]> {
        if version == 2 {
            let _certificate_type = self.string()?;
        }
        self.bytes()
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let length = self.int()?;
        self.take(length.try_into().ok()?)
    }

    fn string(&mut self) -> Option<&'a [u8]> {
        let length = u16::from_be_bytes(self.take(2)?.try_into().ok()?);
        self.take(length.into())
    }

    fn int(&mut self) -> Option<u32> {
        self.take(4)?.try_into().ok().map(u32::from_be_bytes)
    }

    fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }
}
