// Builds the klamm package, and one binary package for each given platform.
//
//   node pack.js [--repository=URL] OUT linux-x64=path/to/klamm …

import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

const { values, positionals } = parseArgs({ options: { repository: { type: "string" } }, allowPositionals: true });
const [out, ...binaries] = positionals;
// npm's trusted publishing accepts only a package that names the workflow's repository.
const repository = values.repository && { type: "git", url: values.repository };
if (!out || !binaries.every((binary) => /^\w+-\w+=./.test(binary))) {
  console.error("usage: node pack.js [--repository=URL] OUT linux-x64=path/to/klamm …");
  process.exit(2);
}
const here = import.meta.dirname;
const { devDependencies, scripts, ...about } = JSON.parse(readFileSync(join(here, "package.json"), "utf8"));
const { version, license } = about;
const staged = mkdtempSync(join(tmpdir(), "klamm-pack-"));

/** Packs a staging directory populated by `fill`. */
function pack(name, description, fill) {
  const folder = join(staged, name);
  mkdirSync(folder);
  fill(folder);
  for (const file of ["LICENSE-APACHE", "LICENSE-MIT"]) cpSync(join(here, "../..", file), join(folder, file));
  writeFileSync(join(folder, "package.json"), JSON.stringify({ ...description, repository }, null, 2));
  execFileSync("npm", ["pack", "--silent", "--pack-destination", resolve(out)], { cwd: folder, stdio: "inherit" });
}

try {
  mkdirSync(out, { recursive: true });
  const optionalDependencies = {};
  for (const binary of binaries) {
    const [machine, path] = binary.split(/=(.*)/);
    const [os, cpu] = machine.split("-");
    const name = `@klamm/${machine}`;
    const description = `The klamm binary for ${machine}: install klamm instead.`;
    const file = os === "win32" ? "bin/klamm.exe" : "bin/klamm";
    const rest = { os: [os], cpu: [cpu], bin: { klamm: file }, preferUnplugged: true };
    pack(machine, { name, version, description, license, ...rest }, (folder) => {
      cpSync(path, join(folder, file));
      chmodSync(join(folder, file), 0o755);
    });
    optionalDependencies[name] = version;
  }
  execFileSync(process.execPath, ["node_modules/typescript/bin/tsc"], { cwd: here, stdio: "inherit" });
  pack("klamm", { ...about, optionalDependencies }, (folder) => {
    for (const part of ["dist", "README.md"]) cpSync(join(here, part), join(folder, part), { recursive: true });
  });
} finally {
  rmSync(staged, { recursive: true });
}
