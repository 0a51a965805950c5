/** Against a Kafka with ZooKeeper, each client command gives the right answer, or says what it needs. */

import assert from "node:assert/strict";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { eventually } from "../../harness/eventually.ts";
import { requires } from "../../harness/requires.ts";
import { KAFKA_TOOLS } from "../tools/requirement.ts";
import { type Row, SUPPORTED, TRANSACTIONS, UNSUPPORTED } from "./commands.ts";
import { OLD_RELEASES, startOldKafka, WITHOUT_TOPIC_IDS } from "./peer.ts";

const PATIENCE_MS = 60_000;
const FILES = {
  "offsets.jsonl": '{"group":"other","topic":"orders","partition":0,"offset":2,"metadata":""}',
  "cluster.yaml": "topics: { applied: { partitions: 2 } }",
};

const DASHBOARD_RESPONSES = {
  "/topics/orders": /"endOffset":4/,
  "/topics/v0/records?order=newest": /"value":"b".*"value":"a"/,
  "/topics/v1/partitions/0/consume?offset=earliest": /"value":"b"/,
  "/consumer-groups?state=empty": /"groupId":"app"/,
  "/consumer-groups/app": /"lag":4/,
  "/quotas": /"clientId":"shop"/,
  "/cluster/findings": /"status":"ok","check":"controllers"/,
  "/mirrors": /"isSupported":false/,
};
const DASHBOARD_EVENTS = ['"name":"orders"', '"groupId":"app"', '"isQuorumHidden":true'];

function checksFor(bootstrap: string) {
  const directory = temporaryDirectory();
  for (const [name, text] of Object.entries(FILES)) Deno.writeTextFileSync(`${directory}/${name}`, text);
  const env = { SLUICE_BOOTSTRAP: bootstrap, SLUICE_NEW_PASSWORD: "secret" };
  const check = async ([line, output]: Row, expectedCode: number) => {
    const words = line.split(" ").map((word) => word.replace("FILES", directory));
    const { code, stdout, stderr } = await runCommand(words, { env });
    const said = `sluice ${line}:\n${stdout}${stderr}`;
    assert.equal(code, expectedCode, said);
    if (output !== undefined) assert.match(code === 0 ? stdout : stderr, output, said);
  };
  return {
    succeeds: (row: Row) => eventually(() => check(row, 0), PATIENCE_MS),
    fails: (row: Row) => eventually(() => check(row, 1), PATIENCE_MS),
  };
}

for (const release of OLD_RELEASES) {
  requires(KAFKA_TOOLS).test(`the client commands and the dashboard work with Kafka ${release}`, async () => {
    await using kafka = await startOldKafka(release, WITHOUT_TOPIC_IDS);
    const bootstrap = bootstrapOf(kafka.address);
    const { succeeds, fails } = checksFor(bootstrap);
    for (const row of SUPPORTED) await succeeds(row);
    for (const row of UNSUPPORTED) await fails(row);
    for (const row of TRANSACTIONS) await (release === "2.8" ? fails([row[0], /Kafka 3\.0/]) : succeeds(row));

    await using dashboard = await startDashboard(["-b", bootstrap]);
    for (const [path, body] of Object.entries(DASHBOARD_RESPONSES)) {
      await eventually(
        async () => assert.match(await (await fetch(dashboard.url + path)).text(), body),
        PATIENCE_MS,
      );
    }
    const { body } = await fetch(`${dashboard.url}/dashboard/events`, {
      signal: AbortSignal.timeout(PATIENCE_MS),
    });
    let events = "";
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      events += text;
      if (DASHBOARD_EVENTS.every((part) => events.includes(part))) return;
    }
    assert.fail(`the dashboard's events have ended early: ${events}`);
  });
}
