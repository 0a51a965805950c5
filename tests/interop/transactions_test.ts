/** The transactional producers of real clients: records and offsets count together, or not at all. */

import assert from "node:assert/strict";
import { offsetFetch } from "../../src/common/protocol/messages/09_offset_fetch.ts";
import { bootstrapOf } from "../harness/broker.ts";
import { becomes } from "../harness/eventually.ts";
import { createTopic, freshTopic } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { runSluice } from "../harness/sluice_command.ts";
import { WireClient } from "../harness/wire.ts";
import { sharedClients } from "./clients/all.ts";
import { java } from "./clients/java.ts";
import { kafkaJs } from "./clients/kafkajs.ts";
import { confluent } from "./clients/python.ts";

const clients = sharedClients();

async function committedOffset(wire: WireClient, group: string, topic: string): Promise<number> {
  const topics = [{ name: topic, partitionIndexes: [0] }];
  const { groups = [] } = await wire.send(offsetFetch, 8, {
    groups: [{ groupId: group, topics }],
    requireStable: true,
  });
  return Number(groups[0]!.topics[0]!.partitions[0]!.committedOffset);
}

for (const kind of [kafkaJs, confluent, java]) {
  requires(...kind.requirements).test({
    name: `interop: ${kind.name} commits and aborts transactions`,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      const transact = clients.get(kind).admin.transact;
      assert.ok(transact !== undefined, `${kind.name} has no transactions`);
      using wire = await WireClient.connect(clients.address);
      const topic = freshTopic("txn");
      await createTopic(wire, topic);
      const group = `${topic}-group`;
      for (const [index, commit] of [true, false, true, false].entries()) {
        const value = `${commit ? "committed" : "aborted"}-${index}`;
        await transact({ id: topic, topic, value, group, offset: index + 1, commit });
      }
      await becomes(() => committedOffset(wire, group, topic), 3);
      const { stdout, stderr } = await runSluice([
        "consume",
        topic,
        "--committed",
        "--from",
        "start",
        "--exit",
      ], {
        env: { SLUICE_BOOTSTRAP: bootstrapOf(clients.address) },
      });
      assert.equal(stdout, "committed-0\ncommitted-2\n", stderr);
    },
  });
}
