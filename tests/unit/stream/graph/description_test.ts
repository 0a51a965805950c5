/** A topology as text, which the dashboard shows. */

import assert from "node:assert/strict";
import { taskAssignor } from "../../../../src/stream/runtime/task_assignor.ts";
import { describeTopology } from "../../../../src/stream/graph/description.ts";
import { globalTable, stream, table } from "../../../../src/stream/index.ts";
import { declared } from "../../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../../src/stream/graph/subtopologies.ts";
import { encodeAssignment } from "../../../../src/client/group/consumer_protocol.ts";
import { topologyIn } from "../../../../src/client/group/told_topology.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";

const topologyFor = async (declare: () => void) => topologyOf(await declared(declare), "shop");

async function check(declare: () => void, expected: string): Promise<void> {
  assert.equal(describeTopology(await topologyFor(declare)), expected.trim());
}

const counting = () => stream("orders").groupBy((_, key) => key).count().to("counts");

Deno.test("a topology description lists each subtopology with its topics, operators and stores", async () => {
  await check(
    counting,
    `
Subtopology 0
  from orders
    selectKey
      to shop-orders-grouped-repartition
Subtopology 1
  from shop-orders-grouped-repartition
    count [orders-count]
      to counts`,
  );
  await check(
    () => {
      const names = globalTable<string>("names");
      stream("orders").join(names, (_, key) => key, (_, name) => name).to((name) => name);
    },
    `
Global table [names-global]
  from names
Subtopology 0
  from orders
    join
      to topics that the records name`,
  );
});

Deno.test("a topology description lists an operator with two upstream operators only once", async () => {
  const both = (left: unknown, right: unknown) => [left, right];
  await check(
    () => table("prices").join(table("names"), both, { store: "both" }).filter(Boolean).to("out"),
    `
Subtopology 0
  from prices
    table [prices-table]
      join [names-table]
        table [both]
          filter
            to out
  from names
    table [names-table]
      join [prices-table]
        table [both], as above`,
  );
});

Deno.test("the group leader includes the topology description in one member's assignment, from which it can be read back", async () => {
  const topology = await topologyFor(counting);
  const assignor = taskAssignor(topology, { transactionalId: "one", onMembers: () => {} });
  const members = ["first", "second"];
  assignor.assign(
    new Map([["orders", 1]]),
    members.map((memberId) => ({
      memberId,
      groupInstanceId: null,
      subscription: {
        topics: new Set(["orders"]),
        owned: new Map(),
        userData: assignor.userData(1),
        generationId: 1,
        rackId: null,
      },
    })),
  );
  const assignments = members.map((one) => encodeAssignment(new Map(), assignor.dataFor!(one)));
  assert.equal(topologyIn(assignments), describeTopology(topology));
  const ofOthers = [null, "null", "7", '{"topology":7}', "\0\0\0\x01shop"].map((data) =>
    encodeAssignment(new Map(), data === null ? null : encodeUtf8(data))
  );
  assert.equal(topologyIn([new Uint8Array(0), new Uint8Array(1), ...ofOthers]), null);
});
