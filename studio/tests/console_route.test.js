import assert from "node:assert/strict";
import { test } from "node:test";
import { link, navigate, useRoute } from "../src/console/route.ts";
import { setGlobal } from "./builders.js";
import { renderHook, settle } from "./hooks.js";

function open(context, hash) {
  setGlobal(context, "location", { hash });
  setGlobal(context, "window", new EventTarget());
  return renderHook(useRoute);
}

test("a link has the tab and the filters that are set", () => {
  assert.equal(link("topics"), "#topics");
  assert.equal(
    link("messages", { topic: "orders", key: "", text: undefined, partition: "0" }),
    "#messages?topic=orders&partition=0",
  );
});

test("a bookmarked search restores filters with special characters", (context) => {
  const params = { topic: "orders", text: "a&b=c?d#e +%é" };
  assert.deepEqual(open(context, link("messages", params)).current, { tab: "messages", params });
});

test("the route starts empty and follows navigation", async (context) => {
  const route = open(context, "");
  assert.deepEqual(route.current, { tab: "", params: {} });
  navigate("groups", { group: "g" });
  await settle(() => window.dispatchEvent(new Event("hashchange")));
  assert.deepEqual(route.current, { tab: "groups", params: { group: "g" } });
});
