/** The dashboard of a cluster that is partly or wholly down, or that is moving partitions. */

import assert from "node:assert/strict";
import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { startCluster } from "../harness/broker.ts";
import { commands } from "../harness/command.ts";
import { DemoProcess } from "../harness/demo.ts";
import { becomes } from "../harness/eventually.ts";
import { startNodes } from "../harness/node.ts";
import { requires } from "../harness/requires.ts";
import { dialog, go, press, rowsOf, shows, submit } from "./console/steps.ts";

const borrowBrowser = sharedBrowser();

const LAPTOP = { width: 1280, height: 800, colours: "light" } as const;

requires(BROWSER).test("the records page names an offline partition, and shows the others", async () => {
  await using cluster = await startCluster({
    nodes: 2,
    configs: { "rebalance.mode": "off" },
    node: () => ({ http: "127.0.0.1:0" }),
  });
  const { succeed, output } = commands(cluster.node(1));
  await succeed("topic create t --partitions 2 --replication-factor 1");
  for (const partition of [0, 1]) await succeed(`produce t -p ${partition}`, `in ${partition}\n`);
  const leaders = async (): Promise<number[]> =>
    JSON.parse((await commands(cluster.node(1)).run("topic describe t -o json")).stdout)[0].partitions
      .map(({ leaderId }: { leaderId: number }) => leaderId);
  const lost = (await leaders()).indexOf(2);
  await cluster.node(2).kill();
  await becomes(async () => JSON.parse(await output("cluster status -o json")).totals.offline, 1);
  await using browser = await borrowBrowser();
  const { page } = await browser.show(LAPTOP);
  await page.goto(`${cluster.node(1).httpUrl}/#/topics/t`);
  const note = `Partition ${lost} was offline`;
  await shows(page, ".note", note);
  await shows(page, ".panel header", "1 match; read all 1 record of the available partitions");
  assert.deepEqual(await page.locator("td.value").allTextContents(), [`in ${1 - lost}`]);
  assert.equal(await page.getByRole("button", { name: "Export all matches" }).count(), 0);

  await page.getByLabel("Start at").selectOption("follow");
  await Promise.all([page.waitForResponse(/\/stream\?/), press(page, "Follow")]);
  await succeed(`produce t -p ${1 - lost}`, "later\n");
  await shows(page, "td.value", "later");
  await shows(page, ".note", note);

  await go(page, `#/topics/t/records?partition=${lost}`);
  await shows(page, ".panel", "No match in the available partitions");
});

requires(BROWSER).test(
  "many throttled moves can be started and cancelled, and their throttle removed",
  async (t) => {
    await using nodes = await startNodes(2, { "http.listen": "127.0.0.1:0", "rebalance.mode": "off" });
    const { succeed, output } = commands(nodes);
    await succeed("topic create t --partitions 88 --replication-factor 1");
    await succeed("produce t --compression none -n 880 -k : --template {{n}}:" + "x".repeat(20_000));
    const rate = "leader.replication.throttled.rate";
    await succeed(`config set ${rate}=5000000 --broker 1`);
    await using browser = await borrowBrowser();
    const { page } = await browser.show(LAPTOP);
    await page.goto(`http://127.0.0.1:${nodes.nodes[0]!.node.httpAddress!.port}/#/brokers/2`);

    await t.step("the button of a long preview stays in view, and the focus stays in its field", async () => {
      await press(page, "Drain");
      await dialog(page).getByText("More options").click();
      const throttle = dialog(page).getByLabel("Throttle");
      await throttle.fill("1KiB");
      await shows(page, "dialog footer", /throttle.*44 reassignments will be started/);
      assert.ok(await throttle.evaluate((one) => one === document.activeElement));
      const box = (await dialog(page).getByRole("button", { name: "Start" }).boundingBox())!;
      assert.ok(box.y >= 0 && box.y + box.height <= LAPTOP.height);
      await submit(page, "Start");
      await shows(page, ".notice", "The reassignments have started");
    });

    await t.step("all moves are cancelled at once", async () => {
      await go(page, "#/topics");
      await becomes(async () => (await rowsOf(page, "Topics", ["Replicas"])).join(), "1");
      await go(page, "#/brokers");
      await press(page, "Cancel all");
      await shows(page, "dialog td", "cancel its reassignment");
      assert.doesNotMatch(await dialog(page).innerText(), /Data to copy|Starts/);
      await submit(page, "Cancel reassignments");
      await becomes(async () => JSON.parse(await output("cluster status -o json")).totals.reassigning, 0);
    });

    await t.step("the throttle is shown, and its removal restores the operator's own", async () => {
      await shows(page, ".note", /throttle.*broker 1 \(1(\.0)? KiB\/s\), broker 2 .*1 topic/);
      await press(page, "Remove the throttle");
      await submit(page, "Remove");
      await page.locator("main").getByRole("button", { name: "Remove the throttle" }).waitFor({
        state: "detached",
      });
      assert.match(await output(`config get ${rate} --broker 1`), /5000000/);
    });
  },
);

requires(BROWSER).test(
  "the dashboard shows a drained broker, and claims nothing while all nodes are down",
  async () => {
    await using demo = await DemoProcess.start(["--idle", "--port", "0"]);
    const { succeed } = commands(demo.bootstrap);
    await succeed("produce d", "x\n");
    await succeed("group reset g --topic d --to start");
    await succeed("cluster drain 3 --fewer-replicas");
    await using browser = await borrowBrowser();
    const { page } = await browser.show(LAPTOP);
    await page.goto(`${demo.url}#/brokers`);
    await shows(page, 'article[aria-label="Broker 3"]', "Drained");
    await go(page, "#/laboratory");
    for (const id of [1, 2, 3]) {
      await press(page, `Kill node ${id}`);
      await submit(page, `Kill node ${id}`);
      await shows(page, ".notice", `Kill node ${id}: done.`);
    }
    await page.locator(".lost").waitFor();
    for (const isReloaded of [false, true]) {
      if (isReloaded) await page.reload();
      for (const name of ["", "brokers", "topics", "groups", "flow", "quorum"]) {
        await go(page, `#/${name}`);
        await page.locator(".lost").waitFor();
        assert.doesNotMatch(
          await page.locator("main").innerText(),
          /replica (is )?in sync|No \w+ yet|No consumer groups|Send the first record|\bReady\b|\b0 groups/,
          `#/${name}`,
        );
      }
    }
    await go(page, "#/laboratory");
    await press(page, "Start node 1");
    await shows(page, "dialog", "start the other nodes too");
  },
);
