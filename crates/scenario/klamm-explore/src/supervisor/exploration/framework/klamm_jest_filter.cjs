// Limits Jest to the file in KLAMM_JEST_FILE, after its configuration has selected the files of each project.

/** @param {string[]} paths */
module.exports = async (paths) => {
  const { resolve } = require("node:path");
  const selected = paths.filter((path) => resolve(path) === resolve(process.env.KLAMM_JEST_FILE ?? ""));
  // Jest 30 expects paths, and earlier versions expect objects. Each ignores the other form.
  return { filtered: selected.flatMap((path) => [path, { test: path }]) };
};
