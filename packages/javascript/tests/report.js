// Helpers for report tests.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Sets up a temporary report directory and an empty HTML template. */
export function reporting(t) {
  const home = mkdtempSync(join(tmpdir(), "klamm-"));
  t.after(() => rmSync(home, { recursive: true }));
  const page = join(home, "page");
  writeFileSync(page, '<title>a page</title><script type="application/json" id="start">null</script>');
  const folder = join(home, "reports");
  return { folder, page, environment: { KLAMM_REPORT: "1", KLAMM_REPORT_DIR: folder, KLAMM_PAGE: page } };
}

/** Returns the data embedded in a report. */
export function startOf(file) {
  const [, start] = readFileSync(file, "utf8").split('id="start">');
  return JSON.parse(start.slice(0, start.indexOf("</script>")));
}
