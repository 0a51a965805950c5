/** The list of open connections, in REST and in `sluice cluster connections`. */

import assert from "node:assert/strict";
import { bootstrapOf } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { runCommand } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { Rest, REST_CONFIGS } from "../../harness/rest.ts";

Deno.test("GET /cluster/connections and the CLI list each connection with its client id and traffic until the connection closes", async () => {
  await using node = await startNode(REST_CONFIGS);
  const rest = new Rest(`http://127.0.0.1:${node.node.httpAddress!.port}`);
  const list = (query = "") => rest.done("GET", `/cluster/connections?${query}`);
  assert.deepEqual(await list(), { connections: [], total: 0, unlisted: [] });

  using quiet = clientOf([node.address], { clientId: `quiet\u001b${"😀".repeat(200)}` });
  using busy = clientOf([node.address], { clientId: "Busy", softwareVersion: "7.1" });
  await quiet.refresh([]);
  for (let round = 0; round < 40; round++) await busy.refresh([]);
  const { connections: [first], total } = await list("limit=1");
  assert.deepEqual(
    [first.broker, first.host, first.user, first.clientId, first.software, first.lastApi],
    [1, "127.0.0.1", "ANONYMOUS", "Busy", "sluice 7.1", "Metadata"],
  );
  assert(
    total >= 2 && first.requests >= 39 && first.sentBytes > first.receivedBytes &&
      first.idleMs <= first.openMs,
  );
  assert.equal((await list("match=QUIET")).connections[0].clientId.length, 255);

  const command = ["cluster", "connections", "-b", bootstrapOf(node.address)];
  const { code, stdout, stderr } = await runCommand([...command, "--limit", "1"]);
  assert.equal(code, 0);
  assert.match(stdout, /^1\t127\.0\.0\.1:\d+\tANONYMOUS\tBusy\tsluice 7\.1\tMetadata\t\d+\t\d+\t\d+\n$/);
  assert.match(stderr, /^1 of \d+ connections are listed/);
  assert.doesNotMatch((await runCommand([...command, "--match", "quiet"])).stdout, /Busy|^$|[^\P{Cc}\t\n]/u);

  busy.close();
  await becomes(async () => (await list("match=busy")).total, 0);
});
