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
    assert.deepEqual(parseRoute(chapterLink("acks", part)), { page: "chapter", chapter: "acks", part });
});

test("an invalid part opens the start of the chapter", () => {
  for (const part of ["0", "-3", "2.5", "x", ""]) assert.equal(parseRoute(`#chapter=acks&part=${part}`).part, 0);
});

test("links of earlier releases count the text before each scene", () => {
  assert.deepEqual(
    [1, 2, 3, 4].map((scene) => parseRoute(`#chapter=acks&scene=${scene}`).part),
    [0, 1, 1, 2],
  );
});
