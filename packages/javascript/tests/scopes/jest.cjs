const globals = require("@jest/globals");

function concurrently(name, tests, forTest) {
  globals.describe(name, () => {
    for (const [title, body] of Object.entries(tests)) {
      // Jest runs no `beforeEach` hook for a concurrent test.
      globals.test.concurrent(title, () => forTest().then(body));
    }
  });
}

// Jest would pass a callback to a hook that has a parameter.
const withoutContext = (hook) => (body, timeout) => hook(() => body(), timeout);

require("./cases.cjs")(require("klamm").Cluster, {
  ...globals,
  concurrently,
  beforeEach: withoutContext(globals.beforeEach),
  afterEach: withoutContext(globals.afterEach),
});
