//! SASL/OAUTHBEARER with unsecured JWTs.

use anyhow::{Context as _, bail};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use klamm_wire::messages::{SaslAuthenticateRequest, SaslHandshakeRequest};

use crate::Session;
use crate::connection::{Connection, Outcome};
use crate::session::text;

pub(super) const PROPERTIES: &[(&str, &str)] = &[
    ("listener.name.login.sasl.enabled.mechanisms", "OAUTHBEARER"),
    (
        "listener.name.login.oauthbearer.sasl.jaas.config",
        // Kafka's brokers need a token too.
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
         unsecuredLoginStringClaim_sub=\"broker\" \
         unsecuredValidatorRequiredScope=\"read write\" unsecuredValidatorAllowableClockSkewMs=\"60000\";",
    ),
];

const HEADER: &str = r#"{"alg":"none"}"#;

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?.as_secs();
    let token = |header: &str, claims: &str| {
        let claims = claims.replace("SOON", &(now + 3600).to_string()).replace("NOW", &now.to_string());
        format!("{}.{}.", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims))
    };
    let good = token(HEADER, r#"{"sub":"u","exp":SOON,"scope":["read","write"]}"#);
    messages(s, &good)?;
    for (label, claims) in [
        ("extra fields", r#"{"sub":"u","exp":SOON,"iat":NOW,"scope":["read"," write ","",7],"a":{"b":[]}}"#),
        ("a name with surrounding spaces", r#"{"sub":" u ","exp":SOON,"scope":["read","write"]}"#),
        ("two subjects", r#"{"sub":"v","sub":"u","exp":SOON,"scope":["read","write"]}"#),
        ("text after the claims", r#"{"sub":"u","exp":SOON,"scope":["read","write"]} and more"#),
        ("within the allowed clock skew", r#"{"sub":"u","exp":NOW,"scope":["read","write"]}"#),
        ("a number that is large", r#"{"sub":"u","exp":99999999999,"scope":["read","write"]}"#),
        ("a subject that is null", r#"{"sub":null,"exp":SOON,"scope":["read","write"]}"#),
        ("a subject that is true", r#"{"sub":true,"exp":SOON,"scope":["read","write"]}"#),
        ("a subject that is a number", r#"{"sub":1,"exp":SOON,"scope":["read","write"]}"#),
        ("a subject that is an object", r#"{"sub":{"a":1},"exp":SOON,"scope":["read","write"]}"#),
        ("no subject", r#"{"exp":SOON,"scope":["read","write"]}"#),
        ("no expiration time", r#"{"sub":"u","scope":["read","write"]}"#),
        ("an expiration time that is a string", r#"{"sub":"u","exp":"SOON","scope":["read","write"]}"#),
        ("expired", r#"{"sub":"u","exp":1,"scope":["read","write"]}"#),
        ("issued in the future", r#"{"sub":"u","exp":9999999999,"iat":SOON,"scope":["read","write"]}"#),
        ("issued after its expiration time", r#"{"sub":"u","exp":SOON,"iat":SOON,"scope":["read","write"]}"#),
        ("no scope", r#"{"sub":"u","exp":SOON}"#),
        ("one scope of two", r#"{"sub":"u","exp":SOON,"scope":["read"]}"#),
        ("two scopes in one string", r#"{"sub":"u","exp":SOON,"scope":"read write"}"#),
        ("a scope that is a number", r#"{"sub":"u","exp":SOON,"scope":1}"#),
        ("claims that are an array", "[1]"),
        ("claims that are not JSON", "sub=u"),
    ] {
        authenticate(s, &format!("claims: {label}"), &[&bearer(&token(HEADER, claims)), "\x01"])?;
    }
    let claims = r#"{"sub":"u","exp":SOON,"scope":["read","write"]}"#;
    for (label, header) in [
        ("extra fields", r#"{"typ":"JWT","alg":"none"}"#),
        ("another algorithm", r#"{"alg":"HS256"}"#),
        ("no algorithm", r#"{"typ":"JWT"}"#),
        ("null", r#"{"alg":null}"#),
        ("an array", "[]"),
        ("empty", ""),
        ("not JSON", "none"),
    ] {
        authenticate(s, &format!("header: {label}"), &[&bearer(&token(header, claims)), "\x01"])?;
    }
    for (label, token) in [
        ("one part", "abc".to_owned()),
        ("two parts", good.trim_end_matches('.').to_owned()),
        ("four parts", format!("{good}a.a")),
        ("a signature", format!("{good}abc")),
        ("an empty part", ".a.a".to_owned()),
        ("two empty parts", "..a".to_owned()),
        ("padding", format!("{good}=")),
        ("not base64", "a/b.c/d.".to_owned()),
    ] {
        authenticate(s, &format!("token: {label}"), &[&bearer(&token), "\x01"])?;
    }
    Ok(())
}

fn bearer(token: &str) -> String {
    format!("n,,\x01auth=Bearer {token}\x01\x01")
}

fn messages(s: &mut Session, good: &str) -> anyhow::Result<()> {
    authenticate(s, "a good token", &[&bearer(good)])?;
    authenticate(s, "a good one after a bad one", &[&bearer("a.b.c"), &bearer(good)])?;
    authenticate(s, "a bad one after a bad one", &[&bearer("a.b.c"), &bearer("a.b.c"), "\x01"])?;
    authenticate(s, "an error acknowledgement without an error", &["\x01"])?;
    for (label, message) in [
        ("extensions", "n,,\x01auth=Bearer TOKEN\x01tenant=a = b\x01trace=\t1\x01\x01"),
        ("extensions before the token", "n,,\x01tenant=a\x01auth=Bearer TOKEN\x01\x01"),
        ("two tokens", "n,,\x01auth=Bearer a\x01auth=Bearer TOKEN\x01\x01"),
        ("a matching authorization id", "n,a=u,\x01auth=Bearer TOKEN\x01\x01"),
        ("another authorization id", "n,a=v,\x01auth=Bearer TOKEN\x01\x01"),
        ("another authorization id with a comma", "n,a=v=2Cw,\x01auth=Bearer TOKEN\x01\x01"),
        ("an empty authorization id", "n,a=,\x01auth=Bearer TOKEN\x01\x01"),
        ("a name with =", "n,a=v=w,\x01auth=Bearer TOKEN\x01\x01"),
        ("another scheme", "n,,\x01auth=Basic TOKEN\x01\x01"),
        ("a lowercase scheme", "n,,\x01auth=bearer  TOKEN\x01\x01"),
        ("no scheme", "n,,\x01auth=TOKEN\x01\x01"),
        ("no token", "n,,\x01auth=Bearer \x01\x01"),
        ("no pairs", "n,,\x01\x01"),
        ("no auth", "n,,\x01tenant=a\x01\x01"),
        ("an extension without a value", "n,,\x01auth=Bearer TOKEN\x01tenant=\x01\x01"),
        ("an extension with an invalid name", "n,,\x01auth=Bearer TOKEN\x01ten-ant=a\x01\x01"),
        ("a channel binding", "y,,\x01auth=Bearer TOKEN\x01\x01"),
        ("no expiration time", "n,,\x01auth=Bearer TOKEN\x01"),
        ("nothing", ""),
    ] {
        authenticate(s, &format!("message: {label}"), &[&message.replace("TOKEN", good)])?;
    }
    Ok(())
}

/// Sends these SASL messages and records the response to each.
fn authenticate(s: &mut Session, label: &str, messages: &[&str]) -> anyhow::Result<()> {
    let address = s.sasl_address.clone().context("the cluster has no SASL listener")?;
    let mut connection = Connection::open(&address)?;
    let handshake = SaslHandshakeRequest::default().with_mechanism(text("OAUTHBEARER"));
    let Outcome::Response(response) = connection.call(1, &handshake)? else {
        bail!("no response to SaslHandshake")
    };
    anyhow::ensure!(response.error_code == 0, "OAUTHBEARER is not enabled: {response:?}");
    let mut said = Vec::new();
    for message in messages {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(message.as_bytes().to_vec().into());
        said.push(match connection.call(2, &request)? {
            Outcome::Response(response) => {
                let lifetime = match response.session_lifetime_ms {
                    0 => "0",
                    3_500_000..=3_600_000 => "an hour",
                    ..=60_000 => "a moment",
                    _ => "long",
                };
                let text = String::from_utf8_lossy(&response.auth_bytes).into_owned();
                let message = response.error_message.as_deref().unwrap_or("-").to_owned();
                format!("{} | {message} | {text} | {lifetime}", response.error_code)
            }
            Outcome::Closed => "closed".to_owned(),
            other => format!("{other:?}"),
        });
        if said.last().is_some_and(|last| !last.starts_with('0')) {
            break;
        }
    }
    s.note(label, &said);
    Ok(())
}
