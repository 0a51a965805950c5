/**
 * Compares the CPU time of each way in and out with that of kcat, or of a script with a library and kcat:
 *
 *     deno run -A scripts/bench/client/pipes.ts EXECUTABLE [--pairs N] [--shapes flat,nested,long,huge] [--only REGEXP]
 *
 * It needs Linux, kcat, jq, Node, a Python with confluent_kafka (SLUICE_BENCH_PYTHON), and `deno task build`.
 */

import { startBroker } from "../../testing/start_broker.ts";
import { cpuSeconds } from "../peers/process.ts";
import { processorSecondsOf } from "../releases/commands.ts";
import { numberOption, option } from "../shared/options.ts";
import { median, spread } from "../shared/statistics.ts";
import { SHAPES } from "./pipe_shapes.ts";

type ShapeName = keyof typeof SHAPES;
/** A shell command, or work whose cost is the CPU time of the broker and the seconds with which it resolves. */
type Side = string | (() => Promise<number>);

const SLUICE = '"$0"';
const KCAT = 'kcat -b "$SLUICE_BOOTSTRAP" -q -X message.max.bytes=2000000';
const KCAT_LINES = `${KCAT} -P -t other < values`;
const KCAT_KEYED = `${KCAT} -P -t other -K '|' -H a=b < keyed`;
const PYTHON_CSV = `"\${SLUICE_BENCH_PYTHON:-python3}" -c "
import csv, json, os, sys, confluent_kafka
csv.field_size_limit(2000000)
producer = confluent_kafka.Producer({'bootstrap.servers': os.environ['SLUICE_BOOTSTRAP'], 'linger.ms': 100,
  'queue.buffering.max.messages': 0, 'message.max.bytes': 2000000})
for row in csv.DictReader(sys.stdin): producer.produce('other', json.dumps(row, ensure_ascii=False), row['id'])
producer.flush()" < rows.csv`;
/** A request or a page of REST has about this many bytes of values, and at most 1,000 records. */
const PAGE_BYTES = 1_000_000;

const [executable] = Deno.args;
if (executable === undefined) {
  console.error("pipes: name the executable to measure");
  Deno.exit(2);
}

class Run {
  readonly #shape: ShapeName;
  readonly #directory: string;
  readonly #broker: Awaited<ReturnType<typeof startBroker>>;
  #records: string[] = [];

  constructor(shape: ShapeName, directory: string, broker: Awaited<ReturnType<typeof startBroker>>) {
    this.#shape = shape;
    this.#directory = directory;
    this.#broker = broker;
  }

  /** Runs a command as the first process of a namespace, which then also counts the helpers that outlive their parents. */
  #secondsOf(command: string): Promise<number> {
    const script = `set -e; ${command}; while kill -0 -1 2> /dev/null; do sleep 0.01; done`;
    return processorSecondsOf(
      'cd "$1"; SLUICE_BOOTSTRAP=$2 unshare --map-root-user --pid --fork bash -c "$3" "$0"',
      [
        Deno.realPathSync(executable!),
        this.#directory,
        `127.0.0.1:${this.#broker.port}`,
        script,
      ],
    );
  }

  async #measure(side: Side): Promise<number> {
    if (typeof side === "string") return await this.#secondsOf(side);
    const before = cpuSeconds([this.#broker.pid]);
    return await side() + cpuSeconds([this.#broker.pid]) - before;
  }

  async prepare(): Promise<void> {
    const { count, valueOf, avsc, proto, json } = SHAPES[this.#shape];
    const values = Array.from({ length: count }, (_, id) => valueOf(id));
    const cell = (value: unknown) =>
      typeof value === "object" ? `"${JSON.stringify(value).replaceAll('"', '""')}"` : value;
    this.#records = values.map((value) =>
      JSON.stringify({ key: `k${value.id}`, value, headers: { a: "b" } })
    );
    const files = {
      values: values.map((value) => JSON.stringify(value)),
      keyed: values.map((value) => `k${value.id}|${JSON.stringify(value)}`),
      records: this.#records,
      "rows.csv": [Object.keys(values[0]!), ...values.map((value) => Object.values(value).map(cell))].map(
        String,
      ),
      "order.avsc": [JSON.stringify(avsc)],
      "order.proto": [proto],
      "order.json": [JSON.stringify(json)],
    };
    for (const [name, lines] of Object.entries(files)) {
      await Deno.writeTextFile(`${this.#directory}/${name}`, `${lines.join("\n")}\n`);
    }
    await this.#secondsOf(`${SLUICE} topic create other sent -p 1
      ${SLUICE} produce source -k '|' -H a=b < keyed; ${SLUICE} consume source --exit --format json > export
      for type in avsc proto; do
        ${SLUICE} produce $type --schema order.$type < values; ${SLUICE} consume $type --exit --format '%v{base64}' > $type.base64
      done`);
  }

  async #request(path: string, body?: string): Promise<{ readonly nextOffset: number }> {
    const init = body === undefined
      ? {}
      : { method: "POST", body, headers: { "content-type": "application/json" } };
    const response = await fetch(`http://127.0.0.1:${this.#broker.httpPort}${path}`, init);
    if (response.status !== 200) throw new Error(`${path}: ${await response.text()}`);
    return await response.json();
  }

  #rows(): Record<string, readonly [sluice: Side, other: Side]> {
    const records = this.#records;
    const perPage = Math.min(1_000, Math.ceil(PAGE_BYTES / records[0]!.length));
    const node = (job: string, file: string) =>
      `node ${import.meta.dirname}/pipe_peers.mjs ${job} ${this.#shape} ${file} "$SLUICE_BOOTSTRAP"`;
    const read = (topic: string) => `${KCAT} -C -t ${topic} -c ${records.length}`;
    const encode = (type: string, peer = type) =>
      [
        `${SLUICE} produce to-${type} --schema order.${type} < values`,
        `${node(`encode-${peer}`, "values")}; ${KCAT_LINES}`,
      ] as const;
    const decode = (type: string) =>
      [
        `${SLUICE} consume ${type} --exit --format json`,
        `${node(`export-${type}`, `${type}.base64`)}; ${read(type)}`,
      ] as const;
    const parseAndSend = `${node("records", "records")}; ${KCAT_KEYED}`;
    const produceInBatches = async () => {
      for (let at = 0; at < records.length; at += perPage) {
        await this.#request(
          "/topics/other/produce",
          `{"records":[${records.slice(at, at + perPage).join()}]}`,
        );
      }
      return 0;
    };
    const consumeInPages = async () => {
      for (let at = 0; at < records.length;) {
        at = (await this.#request(`/topics/source/partitions/0/consume?offset=${at}&limit=${perPage}`))
          .nextOffset;
      }
      return 0;
    };
    return {
      "produce lines": [`${SLUICE} produce other < values`, KCAT_LINES],
      "produce keys and a header": [`${SLUICE} produce other -k '|' -H a=b < keyed`, KCAT_KEYED],
      "produce JSON records": [`${SLUICE} produce other --format json < records`, parseAndSend],
      "produce an export": [`${SLUICE} produce other --format json < export`, `${read("source")} -J`],
      "produce CSV": [`${SLUICE} produce other --format csv --key-column id < rows.csv`, PYTHON_CSV],
      "produce Avro": encode("avsc"),
      "produce Protobuf": encode("proto"),
      "produce JSON Schema": encode("json", "avsc"),
      "consume a template": [
        `${SLUICE} consume source --exit --format '%p %o %k %v'`,
        `${read("source")} -f '%p %o %k %s\\n'`,
      ],
      "consume JSON records": [`${SLUICE} consume source --exit --format json`, `${read("source")} -J`],
      "consume Avro": decode("avsc"),
      "consume Protobuf": decode("proto"),
      "consume with a filter": [
        `${SLUICE} consume source --exit --filter "value.id == 77"`,
        'jq -c "select(.id == 77)" values',
      ],
      "REST produce": [produceInBatches, () => this.#secondsOf(parseAndSend)],
      "REST consume": [consumeInPages, () => this.#secondsOf(`${read("source")} -J`)],
      "sluice/client send": [
        node("sluice/client", "<(head -n 1 values)"),
        node("platformatic", "<(head -n 1 values)"),
      ],
    };
  }

  async compare(): Promise<void> {
    for (const [name, sides] of Object.entries(this.#rows())) {
      if (!new RegExp(option("only") ?? "").test(name)) continue;
      const seconds: [number[], number[]] = [[], []];
      for (let pair = 0; pair < numberOption("pairs", 3); pair++) {
        for (const side of pair % 2 === 0 ? [0, 1] : [1, 0]) {
          seconds[side]!.push(await this.#measure(sides[side]!));
        }
      }
      const ratios = seconds[0].map((own, pair) => own / seconds[1][pair]!);
      const medians = seconds.map((all) => `${median(all).toFixed(2)} s`).join(" / ");
      console.log(`${this.#shape.padEnd(7)} ${name.padEnd(26)} ${spread(ratios)}, ${medians}`);
    }
  }
}

for (const shape of option("shapes")?.split(",") ?? Object.keys(SHAPES)) {
  const directory = await Deno.makeTempDir({ prefix: "sluice-bench-" });
  const broker = await startBroker([
    "--ephemeral",
    "--http",
    "127.0.0.1:0",
    "--set",
    "log.retention.bytes=512MiB",
  ], executable);
  try {
    const run = new Run(shape as ShapeName, directory, broker);
    await run.prepare();
    await run.compare();
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
}
