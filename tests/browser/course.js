// Completes the course with mouse and keyboard, on the screen of a small laptop.
//
//   node course.js CHROMIUM KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { browse, hidden, reaches_step, SERVED } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { assertQuality, SMALL_LAPTOP, SMALL_PHONE } from "./quality.js";

const [chromium, klamm] = process.argv.slice(2);

/** Matches scenario syntax: a keyword that is not an English word, a property, or a step with arguments. */
const SYNTAX = /\bexpect\b|\bsettle\b|hold-fetches|release-fetches|#true|#false|background poll|[a-z]-[a-z]+=|\b(advance|crash|cut) \d|\b(produce|send|consume) (shop|billing)/;

const story = page => page.locator(".course-story");
const stage = page => page.getByRole("region", { name: "Cluster" });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const go = (page, link) => page.evaluate(link => location.assign(link), link);

await browse(chromium, SERVED, async open => {
  const page = await open(`${await serve_course(klamm)}#chapter=high-watermark`, { viewport: SMALL_LAPTOP });
  await records_travel_before_the_high_watermark_moves(page);
  await hides_the_answer_until_a_guess(page);
  await shows_the_scenario_on_request(page);
  await gives_feedback_on_a_task(page);
  await takes_the_course(page);
  await opens_links(page);
  await link_returns_to_the_step(page);
  await link_returns_to_the_actions(page);
  await phone_shows_every_question_and_action(page);
});

async function records_travel_before_the_high_watermark_moves(page) {
  await page.getByRole("heading", { name: "3. The high watermark" }).waitFor();
  await reaches_step(page, 1);
  assert.doesNotMatch(await stage(page).innerText(), /watermark|ISR|epoch/i, "terms appear when they are introduced");
  assert.match(await stage(page).getByRole("listitem", { name: "shop" }).innerText(), /acks=1/);
  await page.keyboard.press("ArrowRight");
  await reaches_step(page, 2);

  // Record each movement that the browser starts, in order.
  await page.evaluate(() => {
    const broker = element => element.closest(".stage-broker").ariaLabel;
    window.movements = [];
    const animate = Element.prototype.animate;
    Element.prototype.animate = function (...parameters) {
      const animation = animate.apply(this, parameters);
      const { x, y, width, height } = this.getBoundingClientRect();
      const places = document.elementsFromPoint(x + width / 2, y + height / 2);
      const start = places.find(place => place.matches(".stage-broker, .stage-client"));
      movements.push(`${this.textContent}: ${start?.ariaLabel} to ${this.closest("li").ariaLabel}`);
      return animation;
    };
    new MutationObserver((_, observer) => {
      if (!document.querySelector(".stage-clients").textContent.includes('"c" acknowledged')) return;
      const isTravelling = document.getAnimations().some(({ id }) => id === "travel");
      movements.push(`acknowledgement${isTravelling ? " before the record has arrived" : ""}`);
      observer.disconnect();
    }).observe(document.body, { subtree: true, childList: true, characterData: true });
    addEventListener("transitionrun", ({ target }) => target.matches(".hw") && movements.push(`high watermark: ${broker(target)}`));
  });
  await page.keyboard.press("ArrowRight");
  await page.waitForFunction(() => movements.length >= 7);
  assert.deepEqual(await page.evaluate(() => movements), [
    "c: shop to Broker 1",
    "acknowledgement",
    "c: Broker 1 to Broker 2",
    "c: Broker 1 to Broker 3",
    "high watermark: Broker 1",
    "high watermark: Broker 2",
    "high watermark: Broker 3",
  ]);
}

async function hides_the_answer_until_a_guess(page) {
  await page.keyboard.press("ArrowRight");
  const question = page.getByRole("group", { name: /Where is the leader's high watermark/ });
  await question.waitFor();
  await page.keyboard.press("ArrowRight");
  assert.match(await story(page).innerText(), /step 4 of/i, "a question cannot be skipped");
  assert.doesNotMatch(await page.getByRole("main").textContent(), /slowest replica|is in two logs/);

  // The question has the focus, so the keyboard reaches its choices.
  await page.locator(".course-question:focus").waitFor();
  const wrong = question.getByRole("button", { name: /two of three/ });
  for (let presses = 0; presses < 3 && !(await wrong.evaluate(one => one.matches(":focus"))); presses += 1) {
    await page.keyboard.press("Tab");
  }
  await page.keyboard.press("Enter");
  await reaches_step(page, 5);
  assert.match(await page.locator(".course-verdict").innerText(), /^Not quite.*count a majority, but Kafka does not.*The answer: At 3/s);
  const leader = await stage(page).getByRole("listitem", { name: "Broker 1" }).innerText();
  assert.match(leader, /a, b, c, d \(above the high watermark\)\s+Log end offset\s+4\s+High watermark\s+3/);
  await assertQuality(page, "scene");

  await page.getByRole("button", { name: "a, b and c", exact: true }).click();
  await reaches_step(page, 6);
  assert.match(await stage(page).getByRole("listitem", { name: "billing" }).innerText(), /Received\s+a\s+b\s+c\s+read 3/);
}

async function shows_the_scenario_on_request(page) {
  await button(page, "Show scenario").click();
  const text = await page.getByRole("dialog").locator("pre").innerText();
  assert.match(text, SYNTAX);
  assert.ok(text.includes("hold-fetches 3") && !text.includes("release-fetches"), "only the steps so far are shown");
  await page.getByRole("link", { name: "Continue in free play" }).click();
  await page.locator(".steps [aria-current]", { hasText: "consumed billing a b c" }).waitFor();
}

async function gives_feedback_on_a_task(page) {
  await page.getByRole("link", { name: "Course", exact: true }).click();
  await page.getByRole("link", { name: "Replication", exact: true }).click();
  await page.getByRole("link", { name: /Task$/ }).click();
  const feedback = text => page.getByRole("status").filter({ hasText: text }).waitFor();
  await feedback("Broker 1 is still running.");
  await button(page, "Crash broker 1").press("Enter");
  await feedback("Broker 2 is still running.");
  assert.ok(await button(page, "Crash broker 1").isDisabled());
  await button(page, "Read").click();
  await stage(page).getByText(/failed with DISCONNECTED/).waitFor();
  await assertQuality(page, "task");
  await button(page, "Restart").click();
  await feedback("Broker 1 is still running.");
}

// Plays every scene to its end, and completes every task with the buttons that its solution names.
async function takes_the_course(page) {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.getByRole("link", { name: "Course", exact: true }).click();
  await page.getByRole("link", { name: "Start the course" }).click();
  const chapters = JSON.parse(await page.locator("#course").textContent());
  /** What the stage must show at some point, each after the term that it depends on. */
  let unseen = [/Follower/, /Fetch from offset 3.*: blocked/s, /In ISR/, /Lagging for 12 s, leaves the ISR in \d+ s/, /acks=1/, /Fenced/, /Leader epoch 1/, /In ELR/, /Assigned orders-1/, /committed offset 3/, /last stable offset/, /Wall clock \+60 s/, /"c" acknowledged, then lost/, /"a" duplicated by a retry/];
  const onward = () => story(page).locator("a.primary").press("Enter");
  for (const { title, scenes, task } of chapters) {
    for (const scene of scenes) {
      await story(page).getByRole("heading", { name: scene.title }).waitFor();
      for (const [index, { question }] of scene.beats.entries()) {
        // A wrong guess has the longest explanation.
        const wrong = question?.choices.findIndex(({ isCorrect }) => !isCorrect);
        if (question) await page.locator(".course-question button").nth(wrong).press("Enter");
        else if (index > 0) await page.keyboard.press("ArrowRight");
        await reaches_step(page, index + 1);
        const { records, shown } = await assert_readable(page, `${scene.title}, step ${index + 1}`);
        unseen = unseen.filter(pattern => !pattern.test(shown));
        if (scene.beats[index + 1]?.question) assert.doesNotMatch(shown, /then lost/, "the mark would answer the question");
        if (index === 0) assert.equal(records, 0, `"${scene.title}" must start with empty logs`);
      }
      await onward();
    }
    await page.getByRole("status").filter({ hasText: "Not yet." }).waitFor();
    for (const label of task.solution) {
      await story(page).locator("button", { hasText: new RegExp(`^${label}$`) }).press("Enter");
      await page.locator(".course-story[aria-busy=false]").waitFor();
      await assert_readable(page, `${title}, task, ${label}`);
    }
    assert.equal(await page.getByRole("status").innerText(), "Task complete.", title);
    await onward();
  }
  assert.deepEqual(unseen, []);

  await page.locator(".course-summary h2").first().waitFor();
  await assertQuality(page, "summary");
  await page.getByRole("link", { name: "All chapters" }).click();
  await page.getByRole("link", { name: "summary", exact: true }).waitFor();

  // Progress survives a reload.
  await page.reload();
  const tiles = page.getByRole("list", { name: "Chapters" }).getByRole("listitem");
  await tiles.first().waitFor();
  assert.equal(await tiles.filter({ hasText: "Complete" }).count(), chapters.length);
  await assertQuality(page, "contents");
}

/** Asserts that the screen has no scenario syntax and needs no scrolling. Returns what the stage shows. */
async function assert_readable(page, where) {
  const { text, scrolled, ...stage } = await page.evaluate(() => ({
    text: document.body.innerText,
    scrolled: [...document.querySelectorAll("html, .stage, .course-story-text")]
      .filter(part => part.scrollHeight > part.clientHeight + 1)
      .map(part => part.className || part.localName),
    records: document.querySelectorAll(".stage-brokers .log .record").length,
    shown: document.querySelector(".stage").innerText,
  }));
  assert.equal(text.match(SYNTAX)?.[0], undefined, `${where} shows scenario syntax`);
  assert.deepEqual(scrolled, [], `${where} must fit on one screen`);
  return stage;
}

async function phone_shows_every_question_and_action(page) {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.setViewportSize(SMALL_PHONE);
  for (const { name, title, scenes } of JSON.parse(await page.locator("#course").textContent())) {
    await page.evaluate(name => location.assign(`#chapter=${name}`), name);
    for (const scene of scenes) {
      await story(page).getByRole("heading", { name: scene.title }).waitFor();
      await reaches_step(page, 1);
      for (const [index, { question }] of scene.beats.slice(1).entries()) {
        await button(page, question ? "Question" : "Next").click();
        if (question) {
          assert.deepEqual(await hidden(page, ".course-question, .stage-broker"), [], scene.title);
          await page.locator(".course-question button").first().click();
        }
        await reaches_step(page, index + 2);
      }
      await story(page).locator("a.primary").click();
    }
    await page.getByRole("status").filter({ hasText: "Not yet." }).waitFor();
    assert.deepEqual(await hidden(page, ".course-actions button, .course-feedback, .stage-broker"), [], title);
  }
}

async function link_returns_to_the_step(page) {
  await go(page, "#chapter=isr");
  await reaches_step(page, 1);
  await page.keyboard.press("ArrowRight");
  await reaches_step(page, 2);
  await button(page, "Messages").click();
  await page.waitForURL(/step=2&message=0$/);
  await page.reload();
  await reaches_step(page, 2);
  await page.getByText("Before the first message").waitFor();
  await go(page, "#chapter=isr&step=999");
  await story(page).getByRole("link", { name: "Next scene" }).waitFor();
  await page.goBack();
  await reaches_step(page, 2);
}

async function link_returns_to_the_actions(page) {
  const feedback = text => page.getByRole("status").filter({ hasText: text }).waitFor();
  const press = async (...labels) => {
    for (const label of labels) {
      const before = page.url();
      await story(page).getByRole("button", { name: label }).press("Enter");
      await page.waitForURL(url => url.href !== before);
    }
  };
  await go(page, "#chapter=acks");
  await page.getByRole("heading", { name: "5. Acknowledgements" }).waitFor();
  await page.getByRole("link", { name: /Task/ }).click();
  await feedback("Not yet.");
  const task = page.url();
  await press("Send", "fetches of 2", "Send", "Crash", "Wait", "Start broker");
  await feedback("Task complete.");
  await page.reload();
  await feedback("Task complete.");
  await press("Undo", "Undo");
  await feedback("the controller still lists it as the leader");
  await press("Restart", "fetches of 2", "Send", "Wait", "Wait", "Wait");
  await feedback("has only one copy");
  await assert_readable(page, "a long hint");

  await go(page, `${task}&actions=4-4`);
  await feedback("Its action 2 is not possible at that point.");
  assert.equal(page.url(), `${task}&actions=4`);
  await go(page, `${task}&actions=crash+2`);
  await feedback("Its action 1 does not exist in this task.");
}

async function opens_links(page) {
  await go(page, "#chapter=isr&part=2");
  await story(page).getByRole("heading", { name: "How small can the ISR get?" }).waitFor();
  await page.getByRole("button", { name: "Reference notes" }).click();
  await assertQuality(page, "reference notes");
  await go(page, "#chapter=isr&part=6&step=2");
  await story(page).getByRole("heading", { name: "A long silence" }).waitFor();
  await reaches_step(page, 2);
  await go(page, "#chapter=log&part=2");
  await story(page).getByRole("heading", { name: "Old records expire" }).waitFor();
  await go(page, "#chapter=<b>unknown</b>");
  await page.getByText("The course has no chapter named “<b>unknown</b>”.").waitFor();
  await go(page, "#lesson=scenarios/acks/ACK-02-acks-1-lost-on-failover.kdl&step=10");
  await page.locator(".steps [aria-current]", { hasText: "hold-fetches 2 3" }).waitFor();
}
