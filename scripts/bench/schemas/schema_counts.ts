/**
 * What schemas cost those who do not use them: the start and the idle memory of a node without any, and `sluice consume`
 * of one record beside one schema and beside many. Needs Linux.
 *
 *     SLUICE_BINARY=dist/sluice deno run -A scripts/bench/schemas/schema_counts.ts [--schemas 100000] [--runs 5]
 */

import { Producer } from "../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../src/core/bytes/utf8.ts";
import { clientOf } from "../../../tests/harness/client.ts";
import { startBroker, type StartedBroker } from "../../testing/start_broker.ts";
import { numberOption } from "../shared/options.ts";
import { cpuSeconds, peakBytes } from "../peers/process.ts";

const IDLE_MS = 1_000;
const count = numberOption("schemas", 100_000);
const runs = numberOption("runs", 5);

const median = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!;

/** The processor time of a command that prints `"hello"`, in seconds. */
async function secondsOf(command: readonly string[]): Promise<number> {
  const args = ["-c", 'TIMEFORMAT="%3U %3S"; time "$@"', "time", ...command];
  const { stdout, stderr } = await new Deno.Command("bash", { args }).output();
  const [printed, times] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes).trim());
  if (printed !== '"hello"') throw new Error(`${command.join(" ")} printed ${printed}: ${times}`);
  return times!.split("\n").at(-1)!.split(" ").reduce((sum, one) => sum + Number(one), 0);
}

async function addSchemas(broker: StartedBroker): Promise<void> {
  using cluster = clientOf([broker]);
  const producer = new Producer(cluster, { batchBytes: 524_288, lingerMs: 20 });
  const fields = Array.from({ length: 20 }, (_, at) => ({ name: `field_${at}`, type: "string" }));
  for (let id = 2; id <= count; id++) {
    const [subject, schema] = [`s${id}`, JSON.stringify({ type: "record", name: `R${id}`, fields })];
    await producer.send("_schemas", {
      key: encodeUtf8(JSON.stringify({ keytype: "SCHEMA", subject, version: 1, magic: 1 })),
      value: encodeUtf8(JSON.stringify({ subject, version: 1, id, schema, deleted: false })),
    });
  }
  await producer.close();
  const response = await fetch(`http://127.0.0.1:${broker.httpPort}/schemas/ids/${count}`);
  if (!response.ok) throw new Error(`the node lacks the last schema: ${await response.text()}`);
  await response.body?.cancel();
}

async function measureIdle(executable: string): Promise<string> {
  const [seconds, bytes]: [number[], number[]] = [[], []];
  for (let run = 0; run < runs; run++) {
    const broker = await startBroker(["--ephemeral", "--http", "127.0.0.1:0"], executable);
    seconds.push(cpuSeconds([broker.pid]));
    await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
    bytes.push(peakBytes([broker.pid]));
    await broker.stop();
  }
  return `start ${median(seconds).toFixed(2)} processor s, idle ${(median(bytes) / 1e6).toFixed(0)} MB`;
}

async function measureConsume(executable: string): Promise<string> {
  const broker = await startBroker(["--ephemeral", "--http", "127.0.0.1:0"], executable);
  const folder = Deno.makeTempDirSync();
  try {
    const sluice = (...words: string[]) => [executable, ...words, "-b", `127.0.0.1:${broker.port}`];
    Deno.writeTextFileSync(`${folder}/word.avsc`, '"string"');
    Deno.writeTextFileSync(`${folder}/lines`, '"hello"\n');
    const [, ...args] = sluice(
      "produce",
      "words",
      "--schema",
      `${folder}/word.avsc`,
      "--file",
      `${folder}/lines`,
    );
    await new Deno.Command(executable, { args }).output();
    const consume = async () => {
      const seconds = [];
      for (let run = 0; run < runs; run++) {
        seconds.push(await secondsOf(sluice("consume", "words", "--exit")));
      }
      return median(seconds).toFixed(2);
    };
    const few = await consume();
    await addSchemas(broker);
    return `consume ${few} processor s beside one schema, ${await consume()} beside ${count}`;
  } finally {
    await broker.stop();
    Deno.removeSync(folder, { recursive: true });
  }
}

const executable = Deno.env.get("SLUICE_BINARY") ?? "dist/sluice";
console.log(await measureIdle(executable));
console.log(await measureConsume(executable));
