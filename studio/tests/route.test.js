import assert from "node:assert/strict";
import { test } from "node:test";
import { chapterLink, parseRoute } from "../src/model/route.ts";

test("a fragment selects the course, the gallery or a cluster", () => {
  for (const fragment of ["#course", "#chapter="]) assert.deepEqual(parseRoute(fragment), { page: "contents" });
  assert.deepEqual(parseRoute("#scenarios"), { page: "gallery", query: "" });
  assert.deepEqual(parseRoute("#scenarios=leader+epoch"), { page: "gallery", query: "leader epoch" });
  assert.deepEqual(parseRoute("#play"), { page: "cluster", isFreePlay: true });
  for (const fragment of ["#lesson=a.kdl&step=2", "#text=abc", "#cluster"]) {
    assert.deepEqual(parseRoute(fragment), { page: "cluster", isFreePlay: false });
  }
});

test("an empty or unknown fragment has no route", () => {
  assert.deepEqual(["", "#", "#main"].map(parseRoute), [null, null, null]);
});

test("a chapter's link has a one-based part, and opens that part", () => {
  assert.equal(chapterLink("acks"), "#chapter=acks");
  assert.equal(chapterLink("acks", 2), "#chapter=acks&part=3");
  for (const part of [0, 1, 2])
    assert.deepEqual(parseRoute(chapterLink("acks", part)), {
      page: "chapter",
      chapter: "acks",
      part,
      position: { step: 0, actions: [] },
    });
});

test("an invalid part opens the start of the chapter", () => {
  for (const part of ["0", "-3", "2.5", "x", ""]) assert.equal(parseRoute(`#chapter=acks&part=${part}`).part, 0);
});

test("a link keeps the step of a scene and the actions of a task", () => {
  assert.equal(chapterLink("acks", 0, { step: 3 }), "#chapter=acks&step=4");
  assert.equal(chapterLink("acks", 2, { actions: [1, 0, 0] }), "#chapter=acks&part=3&actions=2-1-1");
  assert.deepEqual(parseRoute("#chapter=acks&step=4&actions=2-1-1").position, { step: 3, actions: [1, 0, 0] });
});

test("an invalid step opens the first one, and an invalid action is marked", () => {
  for (const number of ["0", "2.5", "1e1", "length", "", "9".repeat(30)]) {
    const { position } = parseRoute(`#chapter=acks&step=${number}&actions=1-${number}`);
    assert.deepEqual(position, { step: 0, actions: [0, -1] });
  }
});

test("the summary has its own page", () => {
  assert.deepEqual(parseRoute("#chapter=summary"), { page: "summary" });
});

test("a link to a scene keeps the message", () => {
  assert.equal(parseRoute(chapterLink("isr", 0, { step: 2, message: 0 })).position.message, 0);
});
