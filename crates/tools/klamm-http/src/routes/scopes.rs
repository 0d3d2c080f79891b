//! The endpoints that begin and end the tests on a shared cluster.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use klamm_scenario::Session;
use klamm_server::{TestId, block_on};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::cluster::{RESTORE_TIMEOUT, restore_error};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::request::ApiRequest;
use crate::route::{Route, get, post};
use crate::turns::Applicant;
use crate::{grammar, wait};

const DEFAULT_TIMEOUT: &str = "10m";

/// A test to begin.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewTest {
    /// The name that another test's timeout shows.
    name: String,
    /// The running test that this one is a part of.
    parent: Option<u64>,
    /// An ended test to continue, whose records this one then sees.
    resume: Option<u64>,
    /// The maximum real time to wait while no test begins or ends. The default is `10m`.
    #[schemars(regex(pattern = grammar::TIME))]
    timeout: Option<String>,
}

impl NewTest {
    pub(super) fn into_applicant(self) -> Result<Applicant, ApiError> {
        let timeout = wait::timeout(Some(self.timeout.as_deref().unwrap_or(DEFAULT_TIMEOUT)))?;
        Ok(Applicant {
            name: self.name,
            parent: self.parent.map(TestId),
            resume: self.resume.map(TestId),
            timeout,
        })
    }
}

/// A running test.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Test {
    pub(super) id: u64,
}

/// A test that has ended.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct EndedTest {
    /// Whether it had injected a fault, stopped a node or paused the clock.
    pub(super) had_faults: bool,
}

/// An empty response.
#[derive(Debug, Serialize, JsonSchema)]
struct Done {}

pub(super) fn test_id(request: &ApiRequest) -> Result<TestId, ApiError> {
    let id = request.path_param(0);
    id.parse()
        .map(TestId)
        .map_err(|_| ApiError::invalid(format!("the test id must be an integer, got {id:?}")))
}

fn begin(hosted: &HostedCluster, request: &ApiRequest, test: NewTest) -> Result<Test, ApiError> {
    // A cluster that has died fails the test's first call, unless that resets it.
    let TestId(id) = hosted.turns.begin(request, test.into_applicant()?, |id| {
        hosted.instance().begin_test(id);
        Ok(())
    })?;
    Ok(Test { id })
}

fn end(hosted: &HostedCluster, request: &ApiRequest) -> Result<EndedTest, ApiError> {
    let mut ended = EndedTest::default();
    hosted.turns.end(test_id(request)?, || {
        let (instance, started) = (hosted.instance(), Instant::now());
        ended.had_faults |= instance.server.test_has_faults();
        // The step of a test that has timed out can still be running.
        instance.session().queue.run(&Arc::default(), || started.elapsed() > RESTORE_TIMEOUT, Session::end);
        instance.tests.lock().pop();
        block_on(instance.server.end_test(RESTORE_TIMEOUT)).map_err(restore_error)
    })?;
    Ok(ended)
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        post(
            ("POST", "/v1/tests"),
            "beginTest",
            "Waits until no other test is running, and begins a test. Its findings and its waits for \
             records omit what other tests have done, and it has its own step session.",
            None,
            begin,
        ),
        get(
            ("POST", "/v1/tests/{test}/end"),
            "endTest",
            "Ends a test and those inside it: heals their faults, restores the cluster, and lets the next \
             test begin.",
            end,
        ),
        get(
            ("POST", "/v1/tests/include-earlier"),
            "includeEarlierTests",
            "Makes the running test's findings and waits include all earlier tests.",
            |hosted, _| {
                let instance = hosted.running_instance()?;
                instance.server.include_earlier_tests();
                instance.session().start.store(0, Ordering::Relaxed);
                Ok(Done {})
            },
        ),
    ]
}
