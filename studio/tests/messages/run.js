// Plays the course's scenes, the experiments and seeded sequences of free play one message at a time.
// It rebuilds each replica's offsets from the displayed messages, and compares them with the engine's.
// It also finds each frame of their animations among the states that the engine has reported.
//
//   node tests/messages/run.js KLAMM [FIRST_SEED [SEEDS]]

import assert from "node:assert/strict";
import { course } from "../../text/course.js";
import { ROOT, withStudio } from "../served_studio.js";
import { checkAnimation } from "./animation.js";
import { Replicas } from "./replicas.js";

const [klamm, firstSeed = "1", seeds = "12"] = process.argv.slice(2);
if (!klamm) throw new Error("missing arguments; see the usage at the top of tests/messages/run.js");

const MODULES = [
  "course/beats",
  "course/chapters",
  "course/frames",
  "course/use_playback",
  "model/branches",
  "model/message_text",
  "model/playback",
  "model/text",
  "play/experiments",
  "play/steps",
  "play/traffic",
];
const ALL_TERMS = { has: () => true };
const ACTIONS_PER_SEED = 16;

await withStudio(klamm, MODULES, async (studio, engine) => {
  let total = 0;
  let frames = 0;
  const check = async (name, text, scene) => {
    try {
      total += await checkRun(studio, engine, text);
      frames += await checkAnimation(studio, engine, text, scene);
    } catch (error) {
      console.log(`FAILED ${name}: ${error.message}\n${text}`);
      process.exitCode = 1;
    }
  };
  const chapters = course(ROOT);
  for (const [number, { scenes }] of chapters.entries()) {
    for (const [part, scene] of scenes.entries()) {
      const { title, beats } = scene;
      await check(title, studio.scenario(beats), scene);
      await checkCaptions(studio, engine, beats, studio.termsBefore(chapters.slice(0, number + 1), part));
    }
  }
  for (const { label, text } of studio.EXPERIMENTS) await check(label, text);
  // A leader appends before it has learned that a follower is no longer fenced.
  await check("seed 8078", await freePlay(studio, engine, 8078));
  for (let seed = Number(firstSeed); seed < Number(firstSeed) + Number(seeds); seed += 1) {
    await check(`seed ${seed}`, await freePlay(studio, engine, seed));
  }
  assert.ok(total > 1000, `only ${total} messages and events were played`);
  assert.ok(frames > 100, `only ${frames} frames within steps were animated`);
  console.log(`played ${total} messages and events, and animated ${frames} frames within steps`);
});

/** Returns the number of shots. */
async function checkRun(studio, engine, text) {
  const [run] = (await engine.run(text)).runs;
  assert.ok(run.passed, "the scenario fails");
  const names = [...new Set(run.steps.flatMap(({ state }) => state.partitions.map(({ name }) => name)))];
  const models = new Map(names.map((name) => [name, new Replicas(name)]));
  const played = [];
  for (const [at, entry] of run.steps.entries()) {
    const playback = await engine.playback(text, 0, at, names);
    if (playback.truncated) {
      // With steady traffic, a shutdown that waits five minutes for the controller has too many messages.
      assert.match(entry.text, /^stop /, `"${entry.text}" has too many messages`);
      break;
    }
    const [first, ...shots] = studio.shots(run, [{ at, playback }], ALL_TERMS);
    if (at === 0) for (const partition of first.state.partitions) models.get(partition.name).start(partition);
    const compare = ({ name, replicas }) => {
      for (const { broker, log, role } of replicas.filter(({ role }) => role)) {
        const actual = { end: log.end, high_watermark: log.high_watermark };
        const where = `${name} on broker ${broker}, in step ${at + 1}`;
        const rebuilt = models.get(name).offsets(broker);
        assert.deepEqual(
          rebuilt,
          actual,
          `${where} has ${JSON.stringify({ actual, rebuilt, role })} after\n${played.slice(-14).join("\n")}`,
        );
      }
    };
    for (const [index, shot] of shots.entries()) {
      const title = shot.message ? studio.messageLine(shot.message, shot.state, ALL_TERMS) : "local";
      played.push(
        `  ${shot.at_ms} ${title} | ${studio.effects(shot, (shots[index - 1] ?? first).state, ALL_TERMS).join(" ")}`,
      );
      for (const partition of shot.state.partitions) models.get(partition.name).apply(shot, partition);
      shot.state.partitions.forEach(compare);
    }
    // This state is from the run that nothing has observed.
    entry.state.partitions.forEach(compare);
    const lastShown = (shots.at(-1) ?? first).state;
    for (const { name, replicas } of entry.state.partitions) {
      const shown = lastShown.partitions.find((partition) => partition.name === name).replicas;
      for (const { broker, log } of replicas.filter(({ log }) => log)) {
        const { records } = shown.find((replica) => replica.broker === broker).log;
        assert.deepEqual(records, log.records, `broker ${broker} shows other records after step ${at + 1}`);
      }
    }
  }
  return played.length;
}

/** Checks that the messages which a scene lists are those that its stage shows. */
async function checkCaptions(studio, engine, beats, earlierTerms) {
  const text = studio.scenario(beats);
  for (const [index, { messages }] of beats.entries()) {
    if (!messages) continue;
    const [run] = (await engine.run(text)).runs;
    const { owner, messages: position } = studio.placeOf(beats, index);
    const [from, to] = [owner, owner + 1].map((count) => studio.lastEntry(run, beats.slice(0, count)));
    const names = run.steps[to].state.partitions.map(({ name }) => name);
    const steps = [];
    for (let at = from + 1; at <= to; at += 1) steps.push({ at, playback: await engine.playback(text, 0, at, names) });
    const terms = new Set([...earlierTerms, ...beats.slice(0, index + 1).flatMap(({ terms }) => terms)]);
    const all = studio.shots(run, steps, terms);
    const lines = all.slice(1).map((shot, previous) => studio.shotLine(shot, all[previous].state, terms));
    const expected = lines.slice(position - messages.length, position);
    assert.deepEqual(
      messages,
      expected,
      `${run.title} lists\n${messages.join("\n")}\nbut its messages are\n${lines.join("\n")}`,
    );
  }
}

/** Returns the scenario of random clicks in free play. */
async function freePlay(studio, engine, seed) {
  let state = seed * 2654435761;
  const pick = (choices) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return choices[(state >>> 12) % choices.length];
  };
  const source = new studio.ScenarioSource(engine);
  const text = studio.NEW_CLUSTER.replace(
    "min.insync.replicas=2",
    pick(["$&", "$&", "min.insync.replicas=1 unclean.leader.election.enable=#true"]),
  );
  let current = studio.createStudio({ source }, { text, reports: await source.run(text) }, 0, Number.MAX_SAFE_INTEGER);
  for (let count = 0; count < ACTIONS_PER_SEED; count += 1) {
    const { branch, run } = studio.shown(current);
    const place = { run, at: current.at, text: branch.text };
    const { brokers, controllers } = run.steps[current.at].state;
    const { id, up, paused } = pick([...brokers, ...brokers, ...controllers]);
    const [follower, acks] = [pick(brokers).id, pick(["1", "all"])];
    const line = pick([
      studio.sendSteps(place, "orders-0", acks),
      studio.sendSteps(place, "orders-0", acks),
      studio.readSteps(place, "orders-0") + pick(["", " every=1s"]),
      studio.stopTrafficSteps(place) ?? studio.startTrafficSteps(place, "orders-0", acks),
      "advance 1s",
      "advance 10s",
      "advance 10s",
      "advance 30s",
      up ? `${pick(["crash", "stop", paused ? "resume" : "pause"])} ${id}` : `start ${id}`,
      up ? `crash ${id}` : `start ${id}`,
      `hold-fetches ${follower} may-not-fire=#true\nadvance 1s`,
      id === follower ? "release-fetches" : `cut ${follower} ${id} may-not-fire=#true`,
      "heal",
    ]);
    // The studio rejects an action that is impossible, and stays where it is.
    const next = await source.act(current, line).catch(() => current);
    if (studio.shown(next).run.passed) current = next;
  }
  return studio.shown(current).branch.text;
}
