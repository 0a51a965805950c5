/** A mirror that an earlier release has stored. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { eventually } from "../../harness/eventually.ts";
import { commandsFor, CONFIGS } from "../../harness/mirror_commands.ts";
import { startNode } from "../../harness/node.ts";

Deno.test("a mirror in a data directory written by the first release keeps copying, and can be promoted", async () => {
  const unpacked = temporaryDirectory();
  const archive = fileURLToPath(new URL("../../golden/sluice_first_mirror.tar.gz", import.meta.url));
  assert((await new Deno.Command("tar", { args: ["-xzf", archive, "-C", unpacked] }).output()).success);
  const storedPort = Number(Deno.readTextFileSync(`${unpacked}/source_port`));
  await using source = await startNode({ ...CONFIGS, "log.dirs": `${unpacked}/source` });
  await using target = await startNode(
    BrokerConfig.of({ ...CONFIGS, "listeners": "PLAINTEXT://127.0.0.1:0", "log.dirs": `${unpacked}/target` }),
    { route: (address) => address.port === storedPort ? source.address : address },
  );
  const [atSource, { run, done }] = [commandsFor(source).done, commandsFor(target)];
  assert.match((await run("produce orders", "refused\n")).stderr, /read-only mirror/);
  await done("produce orders-done", "y\n");

  await atSource("produce orders", "d\n");
  await atSource("group reset billing --topic orders --to 3");
  await atSource("produce orders-new", "z\n");
  await eventually(
    async () => assert.equal(await done("consume orders --from start --exit"), "b\nc\nd\n"),
    60_000,
  );
  const promoted = JSON.parse(await done("mirror promote m --yes --quiet-period 0 --wait 2m -o json"));
  assert.deepEqual(promoted.topics, ["orders", "orders-new"]);
  await done("produce orders", "e\n");
  assert.equal(await done("consume orders --group billing --exit"), "d\ne\n");
  assert.equal(await done("consume orders-done --from start --exit"), "x\ny\n");
});
