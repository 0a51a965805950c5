/**
 * The processor time of a broker and its helpers for requests with one small Avro record each, in a topic that validates
 * them and in one that does not. Needs Linux.
 *
 *     SLUICE_BINARY=dist/sluice deno run -A scripts/bench/schemas/schema_validation.ts [--requests 20000]
 */

import { parseAvro } from "../../../src/schemas/avro/avro.ts";
import { encoderOf } from "../../../src/schemas/wire_format.ts";
import { createTopic, produceTo } from "../../../tests/harness/requests.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption } from "../shared/options.ts";
import { cpuSeconds, withChildren } from "../peers/process.ts";
import { orderOf, SCHEMAS } from "./schema_libraries.ts";

const count = numberOption("requests", 20_000);
const schema = Object.values(SCHEMAS)[0]!;
const validating = { "confluent.value.schema.validation": "true", "schema.data.validation": "true" };

const broker = await startBroker(
  ["--ephemeral", "--http", "127.0.0.1:0"],
  Deno.env.get("SLUICE_BINARY") ?? "dist/sluice",
);
try {
  using wire = await WireClient.connect({ host: "127.0.0.1", port: broker.port });
  const seconds = () => cpuSeconds(withChildren(broker.pid));
  for (const [topic, configs] of [["plain", {}], ["validated", validating]] as const) {
    await createTopic(wire, topic, { configs });
    const response = await fetch(`http://127.0.0.1:${broker.httpPort}/subjects/${topic}-value/versions`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ schema }),
    });
    const encode = encoderOf((await response.json()).id, parseAvro(schema, new Map()));
    const records = batch([{ value: encode(JSON.stringify(orderOf(1))) }]);
    const send = async () => {
      for (let sent = 0; sent < count; sent++) await produceTo(wire, { topic }, records);
    };
    await send();
    const before = seconds();
    await send();
    console.log(`${topic}: ${((seconds() - before) / count * 1e6).toFixed(0)} µs a request`);
  }
} finally {
  await broker.stop();
}
