// Plays messages, experiments and a lesson, and exports them, with the binary as the engine.
//
//   node playback.js CHROMIUM KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { browse } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { check_lesson } from "./lesson_checks.js";
import { check_playback } from "./playback_checks.js";

const [chromium, klamm] = process.argv.slice(2);

await browse(chromium, /^(file:|blob:|http:\/\/127\.0\.0\.1:)/, async open => {
  const studio = await serve_course(klamm);
  await check_playback(open, studio);
  await check_lesson(open, studio);
  const { headers } = await fetch(`${studio}&embed`);
  assert.match(headers.get("content-security-policy"), /frame-ancestors 'none'/);
});
