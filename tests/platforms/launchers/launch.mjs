// Starts and stops a cluster with the JavaScript package.

import assert from "node:assert/strict";
import { Cluster } from "klamm";

const cluster = await Cluster.start({ topics: ["orders:1:3"], dataDir: "data" });
assert.equal(await cluster.failOver("orders", 0), 2);
await cluster.close();
