// Tries sequences of a task's actions, and compares the feedback after each action with an oracle.

import { Facts } from "./facts.js";

const WALKS = 6;
const WALK_LENGTH = 12;

/** Matches the advice after a hint about a dead end. */
const UNDO = / Undo the last (?:(\d+) actions|action)\.$/;

/** Returns a seeded generator of integers below a limit (Park-Miller). */
function generator() {
  let state = 1;
  return (limit) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
}

/** The sequences form a tree. A node has the attempt after its sequence, and is checked when it is created. */
export class TaskChecker {
  /** The shortest sequence of labels that shows each problem. */
  problems = new Map();
  sequences = 0;
  #shownHints = new Set();
  /** The nodes to which the feedback has sent the learner back. */
  #undoTargets = new Set();
  #random = generator();

  constructor(studio, engine, task, oracle) {
    this.studio = studio;
    this.source = new studio.ScenarioSource(engine);
    this.task = task;
    this.oracle = oracle;
  }

  async checkQuickly() {
    const root = await this.#checkExamples();
    await this.#tryAll(root, 1);
    await this.#checkUndoTargets();
  }

  async checkFully() {
    const root = await this.#checkExamples();
    await this.#tryAll(root, this.oracle.depth);
    const { solution } = this.task;
    for (let walk = 0; walk < WALKS; walk += 1) {
      // Random clicks rarely get near the goal, so most walks start with a part of the solution.
      let node = await this.#follow(root, solution.slice(0, walk % solution.length));
      for (let length = 0; length < WALK_LENGTH; length += 1) {
        const actions = this.#possibleActions(node);
        node = await this.#click(node, actions[this.#random(actions.length)]);
      }
      // This tries to leave a supposed dead end.
      if (node.isDeadEnd) await this.#follow(node, solution);
    }
    await this.#checkUndoTargets();
    for (const hint of Object.keys(this.oracle.hints)) {
      if (!this.#shownHints.has(hint)) this.#report(`no sequence reaches the hint "${hint}"`);
    }
  }

  /** Checks the list of hints, the solution and the oracle's examples. Returns the root. */
  async #checkExamples() {
    for (const { text } of this.task.hints) {
      if (!this.oracle.hints[text]) this.#report(`the hint "${text}" has no predicate in oracles.js`);
    }
    const root = await this.#checkedNode(await this.studio.attempt(this.source, this.task), null, []);
    if (root.isComplete) this.#report("the task is complete at the start");
    for (const labels of [this.task.solution, ...(this.oracle.examples ?? [])]) {
      const end = await this.#follow(root, labels);
      if (end.labels.length < labels.length) this.#report("an action is unknown or disabled", labels);
      if (labels === this.task.solution && !end.isComplete) this.#report("the solution does not work", labels);
    }
    return root;
  }

  async #tryAll(node, depth) {
    if (depth === 0) return;
    for (const action of this.#possibleActions(node)) await this.#tryAll(await this.#click(node, action), depth - 1);
  }

  /** Checks that a learner who has undone the advised actions can complete the task. */
  async #checkUndoTargets() {
    for (const target of this.#undoTargets) {
      const { isComplete } = await this.#follow(target, this.task.solution);
      if (!isComplete) this.#report("Undo leads to a state in which the solution does not work", target.labels);
    }
  }

  #possibleActions({ attempt }) {
    return this.task.actions.filter((action) => this.studio.isPossible(action, attempt));
  }

  /** Clicks the buttons with these labels. A disabled button does nothing. */
  async #follow(start, labels) {
    let node = start;
    for (const label of labels) {
      const action = this.#possibleActions(node).find((action) => action.label === label);
      if (action) node = await this.#click(node, action);
    }
    return node;
  }

  async #click(node, action) {
    if (node.children.has(action)) return node.children.get(action);
    const labels = [...node.labels, action.label];
    let attempt;
    try {
      attempt = await this.studio.attempt(this.source, this.task, { previous: node.attempt, action });
    } catch (error) {
      this.#report(`an enabled action fails: ${this.studio.rejection(error)}`, labels);
      return node;
    }
    node.children.set(action, await this.#checkedNode(attempt, node, labels));
    return node.children.get(action);
  }

  async #checkedNode(attempt, parent, labels) {
    this.sequences += 1;
    const continued = async (steps) => new Facts((await this.source.run(`${attempt.text}${steps}\n`)).runs[0]);
    const facts = new Facts(attempt.run, continued);
    const meetsGoal = await this.oracle.goal(facts);
    const isComplete = meetsGoal || Boolean(parent?.isComplete);
    const isDeadEnd = UNDO.test(attempt.feedback ?? "");
    const node = { attempt, parent, labels, isComplete, isDeadEnd, children: new Map() };
    if (attempt.meetsGoal !== meetsGoal || (attempt.feedback === null) !== isComplete) {
      const verdict = attempt.feedback ?? "Task complete.";
      this.#report(`the goal is ${meetsGoal ? "met" : "not met"}, but the verdict is "${verdict}"`, labels);
    } else if (!isComplete) await this.#checkHint(node, facts);
    if (parent?.isDeadEnd && !isDeadEnd) this.#report(`"${parent.attempt.feedback}" was not a dead end`, labels);
    return node;
  }

  async #checkHint(node, facts) {
    const { feedback } = node.attempt;
    // This sentence only repeats the verdict.
    if (feedback === this.studio.NO_HINT) return;
    const hint = feedback.replace(UNDO, "");
    this.#shownHints.add(hint);
    if (!(await this.oracle.hints[hint]?.(facts))) this.#report(`the hint "${hint}" is false`, node.labels);
    if (!node.isDeadEnd) return;
    let target = node;
    for (let count = Number(feedback.match(UNDO)[1] ?? 1); count > 0; count -= 1) {
      if (!target.isDeadEnd) this.#report(`"${feedback}" undoes too much`, node.labels);
      target = target.parent;
    }
    if (target.isDeadEnd) this.#report(`"${feedback}" undoes too little`, node.labels);
    else this.#undoTargets.add(target);
  }

  #report(problem, labels = []) {
    const known = this.problems.get(problem);
    if (!known || labels.length < known.length) this.problems.set(problem, labels);
  }
}
