// Opens the course from the console of a cluster whose web UI has the engine.
//
//   node served_course.js CHROMIUM KLAMM PAGE.html
//
// The last line of output starts with OK, or reports the failure.

import { browse } from "./actions.js";
import { serve } from "./console_actions.js";

const [chromium, klamm, page_file] = process.argv.slice(2);

process.env.KLAMM_PAGE = page_file;
const { child, http } = await serve(klamm);
await browse(chromium, /^(http:\/\/127\.0\.0\.1:|blob:)/, async open => {
  const page = await open(http);
  await page.getByRole("link", { name: "Course" }).click();
  await page.getByRole("link", { name: /high watermark/i }).first().waitFor();
  // The served page's content security policy allows the engine to run.
  await page.getByRole("link", { name: "Free play" }).click();
  await page.getByRole("button", { name: "Crash broker 1", exact: true }).waitFor();
});
child.kill();
