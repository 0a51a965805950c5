/**
 * The memory of a node whose share group has many records with random due times, and the delay of those that become
 * due: `deno run -A scripts/bench/client/waiting.ts [--records N]`.
 */

import { encodeUtf8 } from "../../../src/common/core/bytes/utf8.ts";
import { connect } from "../../../src/package/client/client.ts";
import { DELIVER_AT_HEADER } from "../../../src/common/records/due_time.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import { produceTo } from "../../../tests/harness/requests.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption } from "../shared/options.ts";
import { cpuSeconds, peakBytes, residentBytes } from "../peers/process.ts";
import { spread } from "../shared/statistics.ts";

const RECORDS = numberOption("records", 10_000_000);
const PER_BATCH = 5_000;
const DUE_RECORDS = 2_000;
const HOUR_MS = 3_600_000;
const topic = "jobs";

/** A batch of records that are due between one hour and one day from now. */
function laterBatch(): Uint8Array {
  const builder = new BatchBuilder();
  for (let index = 0; index < PER_BATCH; index++) {
    const dueMs = Date.now() + Math.round(HOUR_MS * (1 + 23 * Math.random()));
    const headers = [{ key: DELIVER_AT_HEADER, value: encodeUtf8(String(dueMs)) }];
    builder.append({ timestamp: Date.now(), key: null, value: encodeUtf8("later"), headers });
  }
  return builder.build();
}

const directory = await Deno.makeTempDir({ prefix: "sluice-waiting-" });
await using _directory = { [Symbol.asyncDispose]: () => Deno.remove(directory, { recursive: true }) };
const broker = await startBroker(["--data-dir", directory]);
await using _broker = { [Symbol.asyncDispose]: broker.stop };
await using kafka = await connect(`${broker.host}:${broker.port}`);
using wire = await WireClient.connect(broker);

function report(phase: string): void {
  const [now, peak] = [residentBytes, peakBytes].map((bytes) => Math.round(bytes([broker.pid]) / 1e6));
  console.log(`${phase}: ${now} MB, ${peak} MB at most, ${cpuSeconds([broker.pid])} processor s so far`);
}

await kafka.admin.createTopic({ topic, partitions: 1 });
const batches = Array.from({ length: 20 }, laterBatch);
for (let sent = 0; sent < RECORDS; sent += PER_BATCH) {
  await produceTo(wire, { topic }, batches[Math.floor(Math.random() * batches.length)]!);
}
report("stored");

const [scanned, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
const delaysMs: number[] = [];
await kafka.send(topic, { value: "last" });
const worker = kafka.work(topic, { parallel: 100 }, ({ value, headers }) => {
  if (value === "last") scanned.resolve();
  else if (delaysMs.push(Date.now() - Number(headers[DELIVER_AT_HEADER])) === DUE_RECORDS) finished.resolve();
});
await Promise.race([scanned.promise, worker.done]);
report("all records wait");

const soon = () => ({ value: "soon", delay: 2_000 + Math.random() * 10_000 });
await kafka.send(topic, Array.from({ length: DUE_RECORDS }, soon));
await Promise.race([finished.promise, worker.done]);
report(`${DUE_RECORDS} more were delivered ${spread(delaysMs)} ms after their due times`);
