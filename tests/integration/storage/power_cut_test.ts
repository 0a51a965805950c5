/** What clients find when the machine of a broker has lost its power: partitions that serve as soon as they are checked. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { type BrokerProcess, startBroker } from "../../harness/broker.ts";
import { batch } from "../../harness/batches.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { Scrape } from "../../harness/metrics.ts";
import { createTopic, produceTo, readAll, tryProduce } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

const BATCHES = 500;

/** Repeats the only batch of a log, as a busy producer leaves it; no checksum covers where a batch belongs. */
function repeatBatch(dataDir: string, log: string): void {
  const path = `${dataDir}/${log}/00000000000000000000.log`;
  const bytes = Deno.readFileSync(path);
  const view = new DataView(bytes.buffer);
  using file = Deno.openSync(path, { append: true });
  for (let offset = 1; offset < BATCHES; offset++) {
    view.setBigInt64(0, BigInt(offset));
    for (let done = 0; done < bytes.length;) done += file.writeSync(bytes.subarray(done));
  }
}

/** Ends a broker as a power cut does: no process that starts afterwards can know that all is there. */
async function cutPower(broker: BrokerProcess): Promise<void> {
  await broker.kill();
  Deno.removeSync(`${broker.dataDir}/.sluice_running`);
}

async function uncheckedLogs({ httpUrl }: BrokerProcess): Promise<number | null> {
  return (await Scrape.of(httpUrl)).value("sluice_log_directory_unchecked_logs");
}

Deno.test({
  name:
    "power cut: after an unclean shutdown, a small partition is served while a large partition is still recovering",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    {
      using client = await WireClient.connect(broker.address);
      for (const topic of ["long", "short"]) await createTopic(client, topic);
      await produceTo(client, { topic: "long" }, batch(["x".repeat(1_000_000)]));
      for (let index = 0; index < 5; index++) {
        await produceTo(client, { topic: "short" }, batch([`${index}`]));
      }
    }
    await cutPower(broker);
    repeatBatch(broker.dataDir, "long-0");
    // A process that is killed before all is checked proves nothing for the next one.
    for (const end of [() => broker.kill(), () => broker.stop(), null]) {
      await broker.start();
      using client = await WireClient.connect(broker.address);
      const produced = async (topic: string) =>
        (await tryProduce(client, { topic }, batch(["more"]))).errorCode;
      await eventually(async () => assert.equal(await produced("short"), ErrorCode.NONE));
      assert.equal(await produced("long"), ErrorCode.NOT_LEADER_OR_FOLLOWER);
      assert.equal(existsSync(`${broker.dataDir}/.sluice_running`), false);
      assert.equal(await uncheckedLogs(broker), 1);
      if (end !== null) await end();
    }
    using client = await WireClient.connect(broker.address);
    await eventually(async () => {
      assert.equal((await tryProduce(client, { topic: "long" }, batch(["last"]))).baseOffset, BATCHES);
    });
    assert.equal((await readAll(client, { topic: "long" }, BATCHES - 3)).length, 4);
    assert.equal((await readAll(client, { topic: "short" })).length, 5 + 3);
    await until(
      () => existsSync(`${broker.dataDir}/.sluice_running`),
      "the marker of a process that has all",
    );
    assert.equal(await uncheckedLogs(broker), 0);
  },
});
