export default { test: { include: ["tests/{runners,outcomes}/vitest.js", "tests/runners/lost_order.js"] } };
