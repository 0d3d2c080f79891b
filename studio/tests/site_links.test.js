import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { collect } from "../site/pages.js";

test("every link of the manual has a page on the site", () => {
  assert.deepEqual(collect(join(import.meta.dirname, "../..")).brokenLinks, []);
});
