/** librdkafka through kcat, as a producer. */

import { runClient } from "./process.ts";

const TIMEOUT_MS = 180_000;

interface ProduceLoad {
  readonly bootstrap: string;
  readonly topic: string;
  readonly records: number;
  readonly recordBytes: number;
  readonly acks: "0" | "1" | "all";
  /** Further producer configs, by librdkafka's names. */
  readonly configs?: Readonly<Record<string, string | number>>;
}

/** kcat takes lines; all of them are alike. */
export async function kcatProduce(load: ProduceLoad): Promise<void> {
  const { bootstrap, topic, records, recordBytes, acks } = load;
  const configs = { acks, "linger.ms": 5, "queue.buffering.max.messages": 1_000_000, ...load.configs };
  const options = Object.entries(configs).map((pair) => `-X ${pair.join("=")}`).join(" ");
  const script = `yes ${"x".repeat(recordBytes)} | head -n ${records} | ` +
    `kcat -P -b ${bootstrap} -t ${topic} ${options}`;
  await runClient("/bin/sh", ["-c", script], { timeoutMs: TIMEOUT_MS });
}
