/** The dashboard of three nodes shows what the commands show, and keeps reading records while leaders change. */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { bytes, count, UNKNOWN } from "../../src/tools/http/dashboard/client/format.ts";
import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { startCluster } from "../harness/broker.ts";
import { commands } from "../harness/command.ts";
import { becomes, eventually } from "../harness/eventually.ts";
import { requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";
import { go, press, rowsOf, shows, submit } from "./console/steps.ts";

const borrowBrowser = sharedBrowser();

// deno-lint-ignore no-explicit-any -- the JSON of the commands
type Json = any;
type Command = (line: string) => Promise<Json>;

/** The text of a key figure, by its label. */
const figure = async (page: Page, label: string) =>
  (await page.locator(".figures div").filter({ has: page.getByText(label, { exact: true }) }).locator("dd")
    .allInnerTexts()).join().replaceAll("\u00a0", " ");

/** Adds up the numbers in a text such as "3 and 2 internal". */
const total = (text: string) => text.match(/\d+/g)!.reduce((sum, one) => sum + Number(one), 0);

/** For each page, a check that compares it with the commands. */
const comparisons: Readonly<Record<string, (page: Page, json: Command) => Promise<void>>> = {
  async "#/"(page, json) {
    const { brokers, totals } = await json("cluster status");
    const alive = brokers.filter(({ state }: Json) => state !== "fenced").length;
    assert.equal(await figure(page, "Brokers online"), `${alive} of 3`);
    const headline = await page.locator(".page-head p").innerText();
    const countOf = (words: string) =>
      Number(new RegExp(`(\\d+) partitions? ${words}`).exec(headline)?.[1] ?? 0);
    assert.deepEqual(
      ["lacks? in-sync", "refuses? acks", "ha(s|ve) no leader", "(is|are) being reassigned"].map(countOf),
      [totals.underReplicated, totals.underMinIsr, totals.offline, totals.reassigning],
    );
    const lag = (await json("group list")).reduce((sum: number, one: Json) => sum + one.lag, 0);
    assert.equal(await figure(page, "Lag of all groups"), count(lag));
    const isWell = alive === 3 && totals.underReplicated === 0;
    assert.equal(await page.locator(".side footer .chip").innerText() === "Healthy", isWell);
  },
  async "#/brokers"(page, json) {
    const { brokers, reassignments, quorum } = await json("cluster status");
    for (const { id, state, leaders, replicas } of brokers) {
      const card = page.getByRole("article", { name: `Broker ${id}` });
      const [chip, ...roles] = await card.locator(".chip").allInnerTexts();
      const figures = (await card.locator("dd").allInnerTexts()).slice(0, 2).map(total);
      assert.deepEqual(
        [chip, roles.includes("Active controller"), ...figures],
        [state === "alive" ? "Ready" : "Fenced", id === quorum.leaderId, leaders, replicas],
      );
    }
    assert.deepEqual(
      await rowsOf(page, "Reassignments", ["Partition", "Adding", "Removing", "Progress"]),
      reassignments.map(({ topic, partition, adding, removing, progress }: Json) => [
        `${topic}-${partition}`,
        adding.join(", "),
        removing.join(", "),
        `${Math.floor(progress * 100)}%`,
      ]),
    );
  },
  async "#/topics"(page, json) {
    const [topics, listed] = [await json("topic describe moved orders"), await json("topic list")];
    const sumOf = (partitions: Json[], value: (one: Json) => number) =>
      partitions.reduce((sum, one) => sum + value(one), 0);
    assert.deepEqual(
      await rowsOf(page, "Topics", ["Topic", "Partitions", "Replicas", "Records, at most", "Size"]),
      topics.map(({ name, partitions }: Json) => [
        name,
        count(partitions.length),
        count(listed.find((one: Json) => one.name === name).replicationFactor),
        count(sumOf(partitions, (one) => one.endOffset - one.startOffset)),
        bytes(sumOf(partitions, (one) => one.sizeBytes)),
      ]),
    );
  },
  async "#/topics/orders/partitions"(page, json) {
    const [{ partitions }] = await json("topic describe orders");
    assert.deepEqual(
      await rowsOf(page, "Partitions of orders", ["Leader", "First offset", "High watermark"]),
      partitions.map((one: Json) => [`Broker ${one.leaderId}`, count(one.startOffset), count(one.endOffset)]),
    );
    assert.equal(
      await page.locator("td .gate:not(.behind)").count(),
      partitions.flatMap(({ isr }: Json) => isr).length,
    );
  },
  async "#/groups"(page, json) {
    assert.deepEqual(
      await rowsOf(page, "Groups", ["Group", "State", "Lag", "Coordinator"]),
      (await json("group list")).map((
        one: Json,
      ) => [one.groupId, one.state, count(one.lag), `${one.coordinator}`]),
    );
  },
  async "#/groups/billing"(page, json) {
    const [{ lag, partitions }] = await json("group describe billing");
    assert.equal(await figure(page, "Lag"), `${lag} records`);
    assert.deepEqual(
      await rowsOf(page, "Offsets", ["Partition", "Lag", "Committed offset", "End"]),
      partitions.map((one: Json) => [one.partition, one.lag, one.committedOffset, one.endOffset].map(count)),
    );
  },
  async "#/quorum"(page, json) {
    const { quorum, totals } = await json("cluster status");
    assert.deepEqual(
      [await figure(page, "Leader"), await figure(page, "Epoch")],
      [`Node ${quorum.leaderId}`, count(quorum.leaderEpoch)],
    );
    assert.equal(
      (await rowsOf(page, "Partitions that are not in sync", ["State"])).length,
      totals.underReplicated,
    );
    const followers = await rowsOf(page, "Followers by broker", ["Not in sync", "Left to copy"]);
    assert.equal(followers.length, 3);
    assert.deepEqual(followers.filter(([behind, left]) => behind !== "0" && left === "0 B"), []);
  },
};

requires(BROWSER).test("the dashboard of three nodes agrees with the commands", async (t) => {
  await using cluster = await startCluster({
    nodes: 3,
    configs: {
      "rebalance.mode": "off",
      "auto.leader.rebalance.enable": false,
      "offsets.topic.num.partitions": 3,
      "offsets.topic.replication.factor": 3,
    },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  const url = cluster.node(1).httpUrl;
  const rest = new Rest(url);
  const { succeed, output } = commands(cluster.node(1));
  const json: Command = async (line) => JSON.parse(await output(`${line} -o json`));
  const produce = (word: string) =>
    rest.done("POST", "/topics/orders/produce", {
      records: Array.from(
        { length: 90 },
        (_, index) => ({ value: `${word} ${index}`, partition: index % 3 }),
      ),
    });
  await succeed("topic create orders --partitions 3 --replication-factor 3");
  await succeed("topic create moved --partitions 1 --replication-factor 2");
  await produce("old");
  await succeed("topic trim orders --before 2");
  await succeed("produce moved --compression none", `${"x".repeat(100_000)}\n`.repeat(100));
  await eventually(() =>
    rest.done("POST", "/consumer-groups/billing/reset", { to: "5", topics: [{ topic: "orders" }] })
  );
  await using browser = await borrowBrowser();
  const { page } = await browser.show({ width: 1280, height: 800, colours: "light" });
  await page.goto(url);
  const compare = async () => {
    for (const [hash, check] of Object.entries(comparisons)) {
      await go(page, hash);
      await eventually(() => check(page, json));
    }
  };

  await t.step("during a reassignment", async () => {
    const [{ partitions: [{ replicas }] }] = await json("topic describe moved");
    const other = [1, 2, 3].find((id) => !replicas.includes(id));
    const moves = [{ topic: "moved", partition: 0, to: [replicas[0], other] }];
    await rest.done("POST", "/admin/rebalance", { moves, throttle: 1_024 });
    await compare();
    assert.equal((await json("cluster status")).totals.reassigning, 1);
    await rest.done("POST", "/admin/rebalance", { moves: [{ topic: "moved", partition: 0, to: null }] });
    await becomes(async () => (await json("cluster status")).totals.reassigning, 0);
  });

  await t.step("following and a search go on when a leader is killed", async () => {
    const [{ partitions }] = await json("topic describe orders");
    assert.ok(partitions.some(({ leaderId }: Json) => leaderId === 3));
    const { page: follower } = await browser.show();
    await Promise.all([
      follower.waitForResponse(/\/stream\?/),
      follower.goto(`${url}/#/topics/orders/records?from=follow`),
    ]);
    await go(page, "#/topics/orders/records?from=earliest");
    await shows(page, ".panel", "50 matches");
    await produce("before");
    await shows(follower, ".panel", "90 arrived");
    await cluster.node(3).kill();
    await press(page, "Continue the search");
    await shows(page, ".panel", "84 matches; read all 84 records");
    await produce("after");
    await shows(follower, ".panel", "180 records shown, 180 arrived");
    for (const [one, records] of [[page, 84], [follower, 180]] as const) {
      assert.equal(new Set(await one.locator("td.value").allTextContents()).size, records);
    }
    await follower.close();
  });

  await t.step("while a broker is down", async () => {
    await becomes(async () => (await json("cluster status")).brokers[2].state, "fenced");
    await compare();
  });
});

requires(BROWSER).test(
  "the dashboard undoes a drain, and invents nothing about nodes that are down",
  async (t) => {
    await using cluster = await startCluster({
      nodes: 3,
      configs: { "rebalance.mode": "off", "auto.leader.rebalance.enable": false },
      node: () => ({ http: "127.0.0.1:0" }),
    });
    await cluster.untilAllVote();
    const { succeed, output } = commands(cluster);
    const status = async (): Promise<Json> => JSON.parse(await output("cluster status -o json"));
    const { leaderId } = (await status()).quorum;
    const [serving, third] = cluster.ids.filter((id) => id !== leaderId) as [number, number];
    const card = (id: number) => `article[aria-label="Broker ${id}"]`;
    await succeed("topic create orders -p 6 -r 2");
    await using browser = await borrowBrowser();
    const { page } = await browser.show({ width: 1280, height: 800, colours: "light" });
    await page.goto(`${cluster.node(serving).httpUrl}/#/brokers`);
    const undo = async (effects: RegExp) => {
      await press(page, "Cancel the drain of broker 3");
      await shows(page, "dialog footer", effects);
      await submit(page, "Cancel drain");
      await shows(page, card(3), "Ready");
      await eventually(async () => {
        const { brokers: [, , { state, replicas }], totals } = await status();
        assert.deepEqual([state, replicas, totals.reassigning], ["alive", 4, 0]);
      });
    };

    await t.step("a finished drain is undone", async () => {
      await succeed("cluster drain 3");
      await shows(page, card(3), "Drained");
      await undo(/reassignments will be started and broker 3 will take new replicas again/);
    });

    await t.step("a drain whose reassignments were cancelled says so, and can be ended", async () => {
      await succeed("produce orders --compression none", `${"x".repeat(100_000)}\n`.repeat(400));
      await new Rest(cluster.node(serving).httpUrl).done("POST", "/brokers/3/drain", { throttle: 1_024 });
      await shows(page, card(3), "Draining");
      await succeed("cluster reassign --cancel");
      await shows(page, card(3), "Takes no new replicas");
      await undo(/broker 3 will take new replicas again/i);
    });

    await t.step("the lag of a dead quorum leader is unknown", async () => {
      await cluster.kill(leaderId);
      await go(page, "#/quorum");
      await eventually(async () => {
        const rows = await rowsOf(page, "Voters and observers", [
          "Node",
          "Log end offset",
          "Behind",
          "Last caught up",
        ]);
        assert.deepEqual(rows.find(([node]) => node === `Node ${leaderId}`)?.slice(1), [
          UNKNOWN,
          UNKNOWN,
          "not in this epoch",
        ]);
      });
    });

    await t.step(
      "the findings of an outage go when it ends, also while the next check takes long",
      async () => {
        await go(page, "#/");
        await shows(page, ".panel", `sluice cluster remove ${leaderId}`);
        await page.route("**/cluster/findings", () => {});
        await cluster.start(leaderId);
        await shows(page, ".page-head", "All 3 brokers are online");
        assert.doesNotMatch(await page.locator("main").innerText(), /sluice cluster remove/);
      },
    );

    await t.step("without a controller, no other broker is called ready", async () => {
      await Promise.all([cluster.kill(leaderId), cluster.kill(third)]);
      await go(page, "#/brokers");
      await eventually(async () => {
        for (const id of [leaderId, third]) {
          assert.match(await page.locator(`${card(id)} .chip`).first().innerText(), /^(Unknown|Fenced)$/);
          assert.equal(await page.locator(`${card(id)} dd`).last().innerText(), UNKNOWN);
        }
      });
    });
  },
);
