// Finds the klamm binary.

import { accessSync, constants, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { BinaryNotFoundError } from "./errors.js";

/** The package that contains the binary for this platform. */
const PLATFORM = `@klamm/${process.platform}-${process.arch}`;

/** Returns the binary from `KLAMM`, the platform package or the PATH, in that order. */
export function findBinary(): string {
  const given = process.env.KLAMM;
  if (given) {
    const found = isProgram(given) ? given : onPath(given);
    if (found) return found;
    const message = `KLAMM is set to ${JSON.stringify(given)}, which is not an executable file`;
    throw new BinaryNotFoundError(`${message}: set it to a klamm binary, or unset it`);
  }
  const found = inPackage() ?? onPath("klamm");
  if (found) return found;
  throw new BinaryNotFoundError(
    `klamm binary not found: the package ${PLATFORM} is not installed, and none is on the PATH. ` +
      "Install klamm without --omit=optional, or build a binary with `cargo build --release -p klamm-cli` in klamm's " +
      "repository and set KLAMM to its path",
  );
}

function inPackage(): string | undefined {
  try {
    return require.resolve(`${PLATFORM}/bin/klamm`);
  } catch {
    return undefined;
  }
}

function onPath(name: string): string | undefined {
  if (name.includes("/")) return undefined;
  const folders = (process.env.PATH ?? "").split(delimiter);
  return folders.map((folder) => join(folder, name)).find(isProgram);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
