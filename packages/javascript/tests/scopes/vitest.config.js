export default { test: { include: ["tests/scopes/vitest*.js"], exclude: ["**/*.config.js"], testTimeout: 60_000 } };
