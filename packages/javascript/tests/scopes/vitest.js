import { Cluster } from "klamm";
import * as vitest from "vitest";
import define from "./cases.cjs";

function concurrently(name, tests) {
  vitest.describe(name, () => {
    for (const [title, body] of Object.entries(tests)) vitest.test.concurrent(title, body);
  });
}

define(Cluster, { ...vitest, concurrently });
