/** The clients of a stream application: the producer of its input, its instances, and the reader of its results. */

import type { Prng } from "../../prng.ts";
import { Counts } from "../../model/counts.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { countingApplication } from "./counting_application.ts";
import { CountsReader } from "./counts_reader.ts";
import { StreamProcess } from "./stream_process.ts";
import { WordProducer } from "./word_producer.ts";

const WORDS = ["ant", "bee", "cat", "dog", "elk"] as const;

/** The application reads `from` and writes `to`. */
export async function streamClients(
  newOptions: (name: string) => ClientOptions,
  { from, to }: { readonly from: KnownTopic; readonly to: KnownTopic },
): Promise<Client[]> {
  const { context: { world }, prng } = newOptions("streams");
  const words = WORDS.slice(0, 2 + prng.below(WORDS.length - 1));
  const counts = new Counts(world.findings, words);
  const topology = await countingApplication(from.name, to.name);
  const settings = drawSettings(prng);
  const clients: Client[] = [];
  for (const number of [1, 2]) {
    const boot = world.addMachine(`10.0.2.${number}`).boot();
    clients.push(new WordProducer(newOptions(`words-${number}`), boot, { topic: from.name, words, counts }));
  }
  for (const number of prng.chance(0.5) ? [1, 2, 3] : [1, 2]) {
    const stream = { topology, ...settings };
    clients.push(new StreamProcess(newOptions(`stream-${number}`), `10.0.3.${number}`, stream));
  }
  const boot = world.addMachine("10.0.4.1").boot();
  clients.push(new CountsReader(newOptions("counts"), boot, { topic: to, counts }));
  return clients;
}

/** All instances of an application have the same settings. */
function drawSettings(prng: Prng) {
  return {
    standbyReplicas: prng.pick([0, 1]),
    commitIntervalMs: prng.pick([20, 100, 1000]),
    sessionTimeoutMs: prng.pick([1000, 3000, 10_000]),
    heartbeatIntervalMs: prng.pick([200, 1000]),
  };
}
