/** Checks that an animation shows only states that the engine was in, in their order. */

import assert from "node:assert/strict";

/** Describes the nodes and the running replicas. The stage also keeps the last log of a stopped broker. */
function describe({ brokers, controllers, partitions }, subject) {
  const replicas = partitions.flatMap(({ name, leader, isr, replicas }) =>
    replicas
      .filter(({ role }) => role)
      .map(({ broker, log, role }) => [name, leader, isr, broker, role, log.start, log.end, log.high_watermark]),
  );
  return JSON.stringify({ brokers, controllers, replicas, subject });
}

/** Returns the ranges of steps that are animated together: the beats of a scene, or else each step. */
function ranges(studio, run, scene) {
  const ends = scene?.beats.map((_, at) => studio.lastEntry(run, scene.beats.slice(0, at + 1))) ?? [
    ...run.steps.keys(),
  ];
  return ends.slice(1).map((to, previous) => ({ from: ends[previous], to }));
}

/** Returns the number of frames that are not the end of a step. */
export async function checkAnimation(studio, engine, text, scene) {
  const [run] = (await engine.run(text)).runs;
  let count = 0;
  for (const { from, to } of ranges(studio, run, scene)) {
    const partitions = run.steps[to].state.partitions.map(({ name }) => name);
    if (from === to || partitions.length === 0) continue;
    const playbacks = new Map();
    const load = async (at, names, subject) => {
      playbacks.set(at, await engine.playback(text, 0, at, names, subject));
      return playbacks.get(at);
    };
    const wanted = { run, from, to, partitions, subject: scene?.subject, terms: { has: () => true } };
    const observed = await studio.loadPlayback(wanted, load);
    assert.equal(observed.error, null);
    const states = [];
    for (let at = from + 1; at <= to; at += 1) {
      const { moments, subject } = playbacks.get(at);
      states.push(...moments.map((one) => describe(one.state, one.subject)), describe(run.steps[at].state, subject));
    }
    const frames = studio.frames(run, from, to, observed, partitions);
    let position = 0;
    for (const frame of frames) {
      const shown = describe(frame.state, frame.subject);
      position = states.indexOf(shown, position);
      assert.ok(position >= 0, `step ${frame.at + 1} shows a state that the engine was not in: ${shown}`);
      if (frame.progress) count += 1;
    }
    assert.equal(describe(frames.at(-1).state, frames.at(-1).subject), states.at(-1));
    assert.ok(frames.length <= 6, `steps ${from + 2} to ${to + 1} take ${frames.length} frames`);
  }
  return count;
}
