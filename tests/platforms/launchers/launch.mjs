// Starts and stops a cluster with the JavaScript package.

import { Cluster } from "klamm";

const cluster = await Cluster.start({ topics: ["orders:1:3"], dataDir: "data" });
await cluster.failOver("orders", 0);
await cluster.close();
