//! Parses PEM text in the same way as Kafka (`DefaultSslEngineFactory.PemParser`).

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use regex::Regex;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

/// Returns the certificates, in order.
pub(crate) fn certificates(text: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let found = entries(text, "CERTIFICATE")?;
    if found.is_empty() {
        return Err("no CERTIFICATE found in the PEM data".to_owned());
    }
    Ok(found.into_iter().map(|(_, der)| CertificateDer::from(der)).collect())
}

/// Returns the single private key. As in Kafka, it must be encrypted if and only if there is a
/// password.
pub(crate) fn private_key(text: &str, password: Option<&str>) -> Result<PrivatePkcs8KeyDer<'static>, String> {
    let found = entries(text, r"PRIVATE\s+KEY")?;
    let [(kind, der)] = found.as_slice() else {
        return Err(match found.len() {
            0 => "no PRIVATE KEY found in the PEM data".to_owned(),
            many => format!("expected one private key in the PEM data, but found {many}"),
        });
    };
    let is_encrypted = kind.contains("ENCRYPTED");
    if !is_encrypted && kind.split_whitespace().count() > 2 {
        return Err(format!(
            "unsupported key format {kind}: Kafka reads only PKCS#8; convert it with `openssl pkcs8 \
             -topk8 -nocrypt -in OLD -out NEW`"
        ));
    }
    match (is_encrypted, password) {
        (false, None) => Ok(der.clone().into()),
        (true, None) => Err("the private key is encrypted: set ssl.key.password".to_owned()),
        (false, Some(_)) => Err("ssl.key.password is set, but the private key is not encrypted".to_owned()),
        (true, Some(password)) => decrypt(der, password),
    }
}

fn decrypt(der: &[u8], password: &str) -> Result<PrivatePkcs8KeyDer<'static>, String> {
    let encrypted = pkcs8::EncryptedPrivateKeyInfoRef::try_from(der);
    let encrypted = encrypted.map_err(|_| "the encrypted private key is malformed".to_owned())?;
    if encrypted.encryption_algorithm.pbes2().is_none() {
        return Err("unsupported private key encryption; convert it with `openssl pkcs8 -topk8 -v2 \
             aes-256-cbc -in OLD -out NEW`"
            .to_owned());
    }
    let key =
        encrypted.decrypt(password).map_err(|_| "cannot decrypt the private key with ssl.key.password")?;
    Ok(key.as_bytes().to_vec().into())
}

/// Returns the label (such as `EC PRIVATE KEY`) and the decoded contents of each matching entry.
fn entries(text: &str, name: &str) -> Result<Vec<(String, Vec<u8>)>, String> {
    let pattern = format!(
        r"-+BEGIN\s*(.*{name}[^-]*)-+\s+(?:\s*[^\r\n]*:[^\r\n]*[\r\n]+)*([a-zA-Z0-9/+=\s]*)-+END\s*.*{name}[^-]*-+\s+"
    );
    let pattern = Regex::new(&pattern).expect("the pattern is valid");
    let text = format!("{text}\n");
    let entries = pattern.captures_iter(&text).map(|entry| {
        let base64: String = entry[2].split_whitespace().collect();
        let der = BASE64.decode(&base64).map_err(|_| format!("the {} is not valid base64", &entry[1]));
        der.map(|der| (entry[1].trim().to_owned(), der))
    });
    entries.collect()
}
