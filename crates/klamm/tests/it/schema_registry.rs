//! Tests the Schema Registry's options and faults.
#![cfg(feature = "schema-registry")]

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use klamm::{Cluster, Error};

/// Returns the status of a request for the schema with id 1, or `None` if there is no response.
fn fetch(url: &str) -> Option<u16> {
    let mut stream = TcpStream::connect(url.trim_start_matches("http://")).unwrap();
    stream.write_all(b"GET /schemas/ids/1 HTTP/1.0\r\n\r\n").unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.split(' ').nth(1)?.parse().ok()
}

#[test]
fn faults_fire_and_a_restore_heals_them() -> Result<(), Error> {
    let schemas = tempfile::tempdir().unwrap();
    std::fs::write(schemas.path().join("a.avsc"), r#""int""#).unwrap();
    let builder = Cluster::builder().brokers(1).report(false);
    let cluster = builder.schemas(schemas.path()).start_blocking()?;
    let (url, rule) = (cluster.schema_registry_url().unwrap(), || cluster.faults().on_schema_registry());

    let limited = rule().method("GET").path("/schemas/").nth(2).status(429)?;
    assert_eq!([url; 3].map(fetch), [Some(200), Some(429), Some(200)]);
    assert_eq!((limited.fired(), limited.is_armed()), (1, false));

    let slow = rule().first(1).delay(Duration::from_secs(3600))?;
    std::thread::scope(|scope| {
        let delayed = scope.spawn(|| fetch(url));
        cluster.wait_until(|_| {
            cluster.engine().inspect(|world| world.fault(slow.id()).is_some_and(|it| it.fired == 1))
        })?;
        assert!(!delayed.is_finished());
        cluster.clock().advance(Duration::from_secs(3600));
        assert_eq!(delayed.join().unwrap(), Some(200));
        Ok::<_, Error>(())
    })?;

    let _down = rule().skip(1).down()?;
    assert_eq!([url; 3].map(fetch), [Some(200), None, None]);
    cluster.restore()?;
    assert_eq!(fetch(url), Some(200));

    let _unfired = rule().user("alice").status(503)?;
    assert_eq!(fetch(url), Some(200));
    let panic = catch_unwind(AssertUnwindSafe(|| cluster.restore())).unwrap_err();
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(
        message.contains("status 503 to every Schema Registry request") && message.contains(file!()),
        "{message}"
    );
    Ok(())
}

#[test]
fn registry_exists_only_if_it_is_enabled() -> Result<(), Error> {
    let cluster = Cluster::builder().brokers(1).start_blocking()?;
    assert_eq!(cluster.schema_registry_url(), None);
    let error = cluster.faults().on_schema_registry().down().unwrap_err();
    assert!(error.to_string().contains("the cluster has no Schema Registry"), "{error}");

    let mut cluster = Cluster::builder().brokers(1).schema_registry().start_blocking()?;
    let url = cluster.schema_registry_url().unwrap().to_owned();
    cluster.reset()?;
    assert_eq!(fetch(&url), Some(404));
    Ok(())
}
