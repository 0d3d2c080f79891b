export default { test: { include: ["tests/shared/vitest.js"] } };
