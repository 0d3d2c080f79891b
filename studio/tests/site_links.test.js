import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { collect } from "../site/pages.js";

test("every link of the manual has a page on the site", () => {
  // The tests run in `studio`, but from a bundle in a temporary directory.
  assert.deepEqual(collect(resolve("..")).brokenLinks, []);
});
