// Finds the klamm binary.

import { accessSync, constants, statSync } from "node:fs";
import { basename, delimiter, join } from "node:path";
import { BinaryNotFoundError } from "./errors.js";
import { EXE } from "./platform.js";

/** The platforms that have a package with the binary. */
const RELEASED = ["linux-x64", "linux-arm64", "darwin-x64", "darwin-arm64", "win32-x64"];

/** Returns the binary from `KLAMM`, the platform package or the PATH, in that order. */
export function findBinary(): string {
  const given = process.env.KLAMM;
  if (given) {
    const found = isProgram(given) ? given : onPath(given);
    if (found) return found;
    const message = `KLAMM is set to ${JSON.stringify(given)}, which is not an executable file`;
    throw new BinaryNotFoundError(`${message}: set it to a klamm binary, or unset it`);
  }
  const platform = `${process.platform}-${process.arch}`;
  const found = inPackage(platform) ?? onPath("klamm");
  if (found) return found;
  const build = "a binary with `cargo build` in klamm's repository and set KLAMM to its target/debug/klamm";
  throw new BinaryNotFoundError(
    RELEASED.includes(platform)
      ? `klamm binary not found: the package @klamm/${platform} is not installed, and none is on the PATH. ` +
          `Install klamm on this platform without --omit=optional, or build ${build}`
      : `klamm has no binary for ${platform}, only for ${RELEASED.join(", ")}, and none is on the PATH. Build ${build}`,
  );
}

function inPackage(platform: string): string | undefined {
  try {
    return require.resolve(`@klamm/${platform}/bin/klamm${EXE}`);
  } catch {
    return undefined;
  }
}

function onPath(name: string): string | undefined {
  if (name !== basename(name)) return undefined;
  const folders = (process.env.PATH ?? "").split(delimiter);
  return folders.flatMap((folder) => [join(folder, name + EXE), join(folder, name)]).find(isProgram);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
