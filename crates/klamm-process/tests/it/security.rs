//! Tests clusters with SASL and TLS.

use klamm_process::Error;
use klamm_process::security::SecurityProtocol;

use crate::local_binary;

#[test]
fn client_config_returns_sasl_and_tls_settings() -> Result<(), Error> {
    let cluster =
        local_binary::cluster().secure(SecurityProtocol::SaslSsl).user("alice", "secret").start_blocking()?;
    let config = cluster.client_config("alice")?;
    assert_eq!(config["bootstrap.servers"], cluster.bootstrap_servers());
    assert_eq!(config["security.protocol"], "SASL_SSL");
    assert_eq!(config["sasl.password"], "secret");
    assert!(config["ssl.ca.pem"].starts_with("-----BEGIN CERTIFICATE-----"));
    cluster.alter_user("alice", "other")?;
    cluster.delete_user("alice")?;
    assert!(cluster.delete_user("alice").is_err());
    let _ = cluster
        .broker(2)?
        .wrong_certificate(klamm_process::fault::WrongCertificate::OtherHost)?
        .may_not_fire();
    let error = cluster.client_config("bob").unwrap_err();
    assert_eq!(error.to_string(), "user bob does not exist; add users with Builder::user");
    Ok(())
}
