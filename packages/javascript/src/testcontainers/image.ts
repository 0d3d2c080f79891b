// Derives versions from an image's tag.

/** Returns the version in an image's tag as `major * 100 + minor`, if there is one. */
function tagVersion(image: string): number | undefined {
  const found = /:(\d+)\.(\d+)[^/]*$/.exec(image.replace(/@.*/, ""));
  return found ? Number(found[1]) * 100 + Number(found[2]) : undefined;
}

/** Returns the closest Kafka version to an image's that klamm emulates, or `undefined` for the latest. */
export function kafkaVersion(image: string): string | undefined {
  const tag = tagVersion(image);
  if (tag === undefined || !/confluentinc\/|apache\/kafka/.test(image)) return undefined;
  // Confluent Platform 7.x has Kafka 3.x, and 8.x has Kafka 4.x.
  const version = Math.max(image.includes("confluentinc/") ? tag - 400 : tag, 303);
  return version >= 404 ? undefined : `${Math.floor(version / 100)}.${version % 100}`;
}

/** Throws the error of Testcontainers if a Confluent image is too old for a mode. */
export function requireConfluentVersion(image: string, major: number, minor: number, mode: string): void {
  const tag = tagVersion(image);
  if (!image.includes("confluentinc/") || tag === undefined || tag >= major * 100 + minor) return;
  const version = image.replace(/@.*/, "").replace(/.*:/, "");
  throw new Error(
    `Provided Confluent Platform's version ${version} is not supported in ${mode} (must be ${major}.${minor}.0 or above)`,
  );
}
