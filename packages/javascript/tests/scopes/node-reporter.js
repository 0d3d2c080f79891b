// Prints the results of node:test in the JSON format of Jest and Vitest.

export default async function* (events) {
  const suites = [];
  const assertionResults = [];
  for await (const { type, data } of events) {
    if (type === "test:start") suites.splice(data.nesting, suites.length, data.name);
    if ((type !== "test:pass" && type !== "test:fail") || data.details.type === "suite") continue;
    const { error } = data.details;
    assertionResults.push({
      fullName: [...suites.slice(0, data.nesting), data.name].join(" "),
      status: error ? "failed" : "passed",
      failureMessages: error ? [String(error.cause?.message ?? error.message)] : [],
    });
  }
  yield JSON.stringify({ testResults: [{ assertionResults }] });
}
