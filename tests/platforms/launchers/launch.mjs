// Starts and stops a cluster with the JavaScript package.

import assert from "node:assert";
import { setTimeout } from "node:timers/promises";
import { Cluster } from "klamm";

const milliseconds = 1000 * Number(process.env.SLEEP_SECONDS ?? 0);
const cluster = await Cluster.start({ topics: ["orders:1:3"], dataDir: "data" });
await cluster.failOver("orders", 0);
await setTimeout(milliseconds);
assert((await cluster.clock.elapsed) >= milliseconds);
await cluster.close();
