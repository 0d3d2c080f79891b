// The error of the methods that need a real container.

import { KlammError } from "../errors.js";

/** The operation is possible only with a real container. */
export class NeedsDockerError extends KlammError {
  constructor(method: string, remedy = "keep Testcontainers for this test") {
    super(`${method}() needs Docker, but klamm runs as a process on this machine; ${remedy}`);
  }
}

/** Returns a method that throws `NeedsDockerError`. */
export function needsDocker(method: string, remedy?: string): (...args: unknown[]) => never {
  return () => {
    throw new NeedsDockerError(method, remedy);
  };
}
