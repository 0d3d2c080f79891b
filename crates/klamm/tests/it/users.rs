//! Tests changing users and ACLs while clients are authenticated.

use std::time::Duration;

use klamm::ErrorCode;
use klamm::blocking::Cluster;
use klamm::fault::Peer;
use klamm::security::{Acl, AclOperation, ResourceType};
use klamm_common::scram::ScramMechanism;
use klamm_server::{Server, ServerSettings, block_on};
use klamm_wire::ApiKey;
use klamm_wire::messages::AlterUserScramCredentialsRequest;
use klamm_world::World;
use klamm_world::sasl::{Credentials, Mechanism};
use klamm_world::scripted::{
    ClientError, ClientOp, ClientSettings, OpId, OpResult, ScriptedProducerSpec, SendOp,
};
use klamm_world::{ClientId, ClientSpec, Command};

const ALICE: ClientId = ClientId(0);

/// Adds a scripted producer that authenticates as alice.
fn add_alice_producer(cluster: &Cluster, password: &str) {
    let credentials = Credentials {
        mechanism: Mechanism::of("SCRAM-SHA-512").unwrap(),
        user: "alice".into(),
        password: password.to_owned().into(),
        renews: true,
    };
    let client = ClientSettings { login: Some(credentials), ..ClientSettings::named("alice") };
    cluster.engine().command(Command::AddClient(ClientSpec::ScriptedProducer(ScriptedProducerSpec {
        client,
        ..ScriptedProducerSpec::default()
    })));
}

fn send(cluster: &Cluster) -> OpResult {
    let op_result = |world: &World, op: OpId| Some(world.client_op(ALICE, op)?.ended.as_ref()?.1.clone());
    let op = cluster.engine().inspect(|world| world.next_client_op(ALICE)).unwrap();
    let send = ClientOp::Send(SendOp::new("t", 0, ["a"]));
    cluster.engine().command(Command::Client { client: ALICE, op: Box::new(send) });
    cluster.wait_until(|_| cluster.engine().inspect(|world| op_result(world, op).is_some())).unwrap();
    cluster.engine().inspect(|world| op_result(world, op)).unwrap()
}

#[test]
fn changed_password_applies_to_next_connection() {
    let cluster =
        Cluster::builder().brokers(1).topic("t", 1, 1).user("alice", "first").start_blocking().unwrap();
    add_alice_producer(&cluster, "first");
    send(&cluster).unwrap();
    cluster.alter_user("alice", "second").unwrap();
    send(&cluster).unwrap();
    let _ = cluster.network().reset(1, Peer::Client(ALICE)).unwrap();
    let error = Err(ClientError::Broker(ErrorCode::SaslAuthenticationFailed));
    assert_eq!(send(&cluster), error);
    cluster.alter_user("alice", "first").unwrap();
    // The producer has kept retrying, and one more failed authentication may still be in flight.
    cluster.clock().advance(Duration::from_secs(3));
    send(&cluster).unwrap();
    cluster.delete_user("alice").unwrap();
    assert!(cluster.delete_user("alice").unwrap_err().to_string().starts_with("cannot delete user alice"));
}

#[test]
fn recording_of_a_simulated_client_has_no_password_and_replays() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let builder = Cluster::builder().brokers(1).topic("t", 1, 1).user("alice", "open-sesame");
    let cluster = builder.record(file.path()).start_blocking().unwrap();
    add_alice_producer(&cluster, "open-sesame");
    send(&cluster).unwrap();
    cluster.end_recording();
    assert!(!String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("open-sesame"));
    let replayed = klamm_server::replay_run(file.path(), klamm_server::Extent::All).unwrap();
    assert_eq!(replayed.fidelity, klamm_world::recording::Fidelity::Same);
}

#[test]
fn user_with_one_scram_mechanism_can_be_deleted() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let upsertion = ScramMechanism::Sha512.upsertion("carol", "c", b"salt");
    let request = AlterUserScramCredentialsRequest::default().with_upsertions(vec![upsertion]);
    let connection = server.admin_connection(1).unwrap();
    connection.send(None, ApiKey::AlterUserScramCredentials, 0, request.into());
    let users = |world: &World| world.metadata().unwrap().scram.users().count();
    block_on(server.wait_for(Duration::from_secs(30), |world| (users(world) == 1).then_some(()))).unwrap();
    block_on(server.delete_user("carol")).unwrap();
    assert_eq!(server.inspect(users), 0);
}

#[test]
fn acl_change_applies_to_next_request() {
    let cluster = Cluster::builder()
        .brokers(1)
        .topic("t", 1, 1)
        .user("alice", "secret")
        .config("authorizer.class.name", klamm::security::STANDARD_AUTHORIZER)
        .start_blocking()
        .unwrap();
    let may_write = Acl::allow("alice", AclOperation::Write, ResourceType::Topic, "t");
    cluster.create_acl(&may_write).unwrap();
    add_alice_producer(&cluster, "secret");
    send(&cluster).unwrap();
    cluster.delete_acl(&may_write).unwrap();
    let error = Err(ClientError::Broker(ErrorCode::TopicAuthorizationFailed));
    assert_eq!(send(&cluster), error);
    assert_eq!(
        cluster.delete_acl(&may_write).unwrap_err().to_string(),
        "cannot delete the ACL: no matching ACL exists"
    );
    assert_eq!(cluster.delete_acl(&may_write).unwrap_err().kind(), klamm::ErrorKind::NotFound);
    assert_eq!(cluster.delete_user("carol").unwrap_err().kind(), klamm::ErrorKind::NotFound);
    let open = Cluster::builder().brokers(1).start_blocking().unwrap();
    let error = open.create_acl(&may_write).unwrap_err().to_string();
    assert!(error.contains("SECURITY_DISABLED"), "{error}");
}
