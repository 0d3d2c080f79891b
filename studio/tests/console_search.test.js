import assert from "node:assert/strict";
import { test } from "node:test";
import { useSearch, useWholeRecord } from "../src/console/search.ts";
import { setGlobal } from "./builders.js";
import { renderHook, settle } from "./hooks.js";

// The offset from UTC is +09:00 throughout the year.
process.env.TZ = "Asia/Tokyo";

const records = (newest, count) => Array.from({ length: count }, (_, index) => ({ offset: newest - index }));
const result = (fields) => ({ records: [], next: null, end: "e1", scanned: 0, unavailable: [], ...fields });

/** Starts a search against a mock of `fetch`, with timers that fire only in `poll`. */
function start(context, { params = {}, isLive = true } = {}) {
  const [requests, timers] = [[], []];
  setGlobal(context, "document", { hidden: false });
  setGlobal(context, "setTimeout", (callback) => void timers.push(callback));
  setGlobal(
    context,
    "fetch",
    (path, { body }) => new Promise((resolve) => requests.push({ path, body: JSON.parse(body), resolve })),
  );
  const hook = renderHook(() => useSearch("orders", params, isLive));
  const respond = (body, ok = true) => settle(() => requests.at(-1).resolve({ ok, json: async () => body }));
  const poll = () =>
    settle(() => {
      for (const callback of timers.splice(0)) callback();
    });
  return {
    hook,
    requests,
    respond,
    poll,
    /** Responds to the next poll. */
    tail: (body) => poll().then(() => respond(body)),
    next: () => settle(() => void hook.current.next()),
    offsets: () => hook.current.page.records.map(({ offset }) => offset),
  };
}

test("filters become a request for 50 records, with inclusive times in the local time zone", (context) => {
  const params = {
    key: "7",
    text: "paid",
    partition: "0",
    from: "0",
    to: "9",
    after: "1970-01-01T09:00:01",
    until: "1970-01-01T09:00:02",
  };
  const [{ path, body }] = start(context, { params }).requests;
  assert.equal(path, "/v1/topics/orders/search");
  assert.deepEqual(body, {
    key: "7",
    contains: "paid",
    partition: 0,
    from_offset: 0,
    to_offset: 9,
    from_timestamp: 1000,
    to_timestamp: 2999,
    limit: 50,
    truncate: 2048,
    wait: false,
  });
});

test("live tail adds new records to the front of the first page", async (context) => {
  const search = start(context);
  await search.respond(result({ records: records(1, 2), scanned: 2 }));
  await search.tail(result({ records: records(2, 1), scanned: 5, end: "e2" }));
  assert.deepEqual(search.requests[1].body, { limit: 50, truncate: 2048, since: "e1", wait: false });
  assert.deepEqual(search.offsets(), [2, 1, 0]);
  assert.deepEqual([search.hook.current.page.scanned, search.hook.current.hasNext], [7, false]);
});

test("a search without live tail sends one request", async (context) => {
  const search = start(context, { isLive: false });
  assert.equal(search.hook.current.isLoading, true);
  await search.respond(result());
  await search.poll();
  assert.deepEqual([search.requests.length, search.hook.current.isLoading], [1, false]);
});

test("pages follow the server's cursor, and later pages are not tailed", async (context) => {
  const search = start(context);
  await search.respond(result({ next: "n1" }));
  await search.next();
  await search.respond(result());
  await search.poll();
  assert.equal(search.hook.current.index, 1);
  await settle(search.hook.current.previous);
  assert.deepEqual(
    search.requests.map(({ body }) => body.cursor),
    [undefined, "n1", undefined],
  );
  assert.equal(search.hook.current.index, 0);
});

test("records that live tail pushes off the first page are on the next page", async (context) => {
  const search = start(context);
  await search.respond(result({ records: records(49, 50) }));
  await search.tail(result({ records: records(50, 1), end: "e2" }));
  assert.deepEqual([search.offsets().length, search.offsets().at(-1), search.hook.current.hasNext], [50, 1, true]);
  await search.next();
  await search.respond(result({ next: "before-1" }));
  assert.deepEqual(
    search.requests.slice(2).map(({ body }) => body.cursor),
    ["e2", "before-1"],
  );
});

test("new records that have a next page replace the old ones, so that there is no gap", async (context) => {
  const search = start(context);
  await search.respond(result({ records: records(0, 1) }));
  await search.tail(result({ records: records(99, 2), next: "n1", end: "e2" }));
  assert.deepEqual(search.offsets(), [99, 98]);
});

test("the page is reloaded when an open transaction may have ended", async (context) => {
  const search = start(context);
  await search.respond(result({ records: [{ offset: 0, transaction: "open" }] }));
  await search.tail(result());
  assert.equal(search.requests.length, 2);
  await search.tail(result({ end: "e2" }));
  await search.respond(result({ records: [{ offset: 0, transaction: "committed" }], end: "e2" }));
  assert.deepEqual(search.hook.current.page.records, [{ offset: 0, transaction: "committed" }]);
});

test("an unavailable partition is reported, and searched again when it returns", async (context) => {
  const search = start(context);
  await search.respond(result());
  await search.tail(result({ unavailable: [{ partition: 1 }] }));
  assert.equal(search.hook.current.page.unavailable.length, 1);
  await search.tail(result());
  await search.respond(result({ records: records(0, 1) }));
  assert.deepEqual(search.offsets(), [0]);
});

test("a rejected search shows the server's message and is retried", async (context) => {
  const search = start(context);
  await search.respond({ message: "unknown topic" }, false);
  assert.equal(search.hook.current.error, "unknown topic");
  await search.tail(result({ records: records(0, 1) }));
  assert.deepEqual([search.hook.current.error, search.offsets()], [null, [0]]);
});

test("closing the search stops live tail", async (context) => {
  const search = start(context);
  await search.respond(result());
  await settle(search.hook.unmount);
  await search.poll();
  assert.equal(search.requests.length, 1);
});

test("new records that do not match leave the page and its search duration unchanged", async (context) => {
  const search = start(context);
  await search.respond(result());
  const { elapsedMs } = search.hook.current.page;
  await search.tail(result({ end: "e2" }));
  assert.deepEqual(search.hook.current.page, result({ end: "e2", elapsedMs }));
});

test("a second click while the next page loads does not skip a page", async (context) => {
  const search = start(context);
  await search.respond(result({ next: "n1" }));
  await search.next();
  await search.next();
  assert.equal(search.hook.current.index, 1);
});

test("a truncated record is loaded whole, or is reported as missing", async (context) => {
  const found = { partition: 1, offset: 7, value: "a", truncated: true };
  const load = async (found, response) => {
    setGlobal(context, "fetch", async (_, { body }) => {
      assert.deepEqual(JSON.parse(body), { partition: 1, from_offset: 7, to_offset: 7, wait: false });
      return { ok: true, json: async () => result(response) };
    });
    const hook = renderHook(() => useWholeRecord("orders", found));
    await settle();
    return hook.current.record?.value ?? hook.current.error;
  };
  assert.equal(await load(found, { records: [{ value: "abc" }] }), "abc");
  assert.equal(await load(found, {}), "it is no longer in the log");
  assert.equal(await load(found, { unavailable: [{ message: "no leader" }] }), "no leader");
  assert.equal(await load({ ...found, truncated: false }, {}), "a");
});
