/** What the dashboard shows of a streams group (KIP-1071), in a real browser. */

import assert from "node:assert/strict";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { startBroker } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { becomes } from "../harness/eventually.ts";
import { fitsAndEscapes } from "../harness/page_checks.ts";
import { createTopic } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { conversationConfigs } from "../harness/streams_groups/conversations.ts";
import { StreamThread, topologyOf } from "../harness/streams_groups/thread.ts";
import { WireClient } from "../harness/wire.ts";

const browserPath = findBrowser();

requires(BROWSER).test({
  name: "the dashboard shows the tasks, diagnostics and events of a streams group as plain text",
  async fn() {
    const session = {
      "group.streams.session.timeout.ms": 600_000,
      "group.streams.max.session.timeout.ms": 600_000,
    };
    await using broker = await startBroker({
      http: "127.0.0.1:0",
      configs: { ...conversationConfigs, ...session },
    });
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "orders", { partitions: 2 });
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ["app"] });
    const topology = topologyOf({ subtopologyId: "<img src=x>\u202e", sourceTopics: ["orders"] });
    const thread = new StreamThread({ groupId: "app", memberId: "m", topology });
    await becomes(async () => (await thread.beat(client)).errorCode, 0);

    await using browser = await TestBrowser.open(browserPath!);
    const { page, complaints } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/groups/app`);
    await page.getByText("Streams group").waitFor();
    await page.getByText(/^<img src=x>.*_0, <img src=x>.*_1$/).waitFor();
    await page.getByText("orders: 0, 1").waitFor();
    await page.getByText(/^No record has been produced to orders yet/).waitFor();
    await page.getByText(/^m: new member/).waitFor();
    await page.getByRole("row", { name: /wire-test.* ago/ }).waitFor();
    await thread.beat(client, { shutdownApplication: true });
    await page.reload();
    await page.getByText(/^Member m has requested a shutdown/).waitFor();
    await fitsAndEscapes(page);
    assert.deepEqual(complaints, []);

    await page.goto(`${broker.httpUrl}/#/groups/other`);
    await page.getByText("There is no such group").waitFor();
    // A real coordinator loads too fast to be seen, so each live update gets the field on its way.
    await page.addInitScript(`{
      const { parse } = JSON;
      JSON.parse = (...args) => {
        const data = parse(...args);
        return data?.atMs === undefined ? data : { ...data, areGroupsLoading: true };
      };
    }`);
    await page.reload();
    await page.getByText("It may exist, but a coordinator is still loading.").waitFor();
  },
});
