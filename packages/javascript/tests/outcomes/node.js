import { after, afterEach, before, test } from "node:test";
import { Cluster } from "klamm";
import define from "./cases.cjs";

define(Cluster, { test, beforeAll: before, afterAll: after, afterEach });
