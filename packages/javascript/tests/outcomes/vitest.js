import { Cluster } from "klamm";
import * as vitest from "vitest";
import define from "./cases.cjs";

define(Cluster, vitest);
