import { after, afterEach, before, beforeEach, describe, test } from "node:test";
import { Cluster } from "klamm";
import define from "./cases.cjs";

function concurrently(name, tests) {
  describe(name, { concurrency: true }, () => {
    for (const [title, body] of Object.entries(tests)) test(title, body);
  });
}

define(Cluster, { describe, test, concurrently, beforeAll: before, afterAll: after, beforeEach, afterEach });
