/** A registry whose topic is a list in memory. */

import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import {
  decodeRecord,
  type EncodedRecord,
  encodeRecord,
  type RegistryRecord,
} from "../../../../src/tools/registry/records.ts";
import type { SentSchema } from "../../../../src/tools/registry/changes/sent.ts";
import { Registry } from "../../../../src/tools/registry/registry.ts";
import { RegistryState } from "../../../../src/tools/registry/state.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { sandboxInProcess } from "./sandbox_in_process.ts";
import { parsePlain } from "./plain_schema.ts";

/** Stands for the topic: what is written counts at once. */
class MemoryTopic {
  state = new RegistryState();
  hasWritten = false;
  /** All records, as text. */
  readonly log: { readonly key: string; readonly value: string | null }[] = [];

  read(): Promise<void> {
    return Promise.resolve();
  }

  take() {
    return Promise.resolve({
      write: (records: readonly RegistryRecord[]) => {
        for (const record of records.flatMap(encodeRecord)) this.#append(record);
        return Promise.resolve();
      },
    });
  }

  /** Keeps the last record of each key, without those that remove one, and reads what is left. */
  compact(): void {
    const last = new Map(this.log.map(({ key, value }) => [key, value]));
    this.log.length = 0;
    this.state = new RegistryState();
    for (const [key, value] of last) {
      if (value !== null) this.#append({ key: encodeUtf8(key), value: encodeUtf8(value) });
    }
  }

  #append({ key, value }: EncodedRecord): void {
    const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    this.log.push({ key: text(key), value: value === null ? null : text(value) });
    this.state.apply(decodeRecord(key, value)!);
  }
}

export function memoryRegistry({ maxBytes = Infinity } = {}): { registry: Registry; topic: MemoryTopic } {
  const topic = new MemoryTopic();
  const timers = {
    yield: () => Promise.resolve(),
    sleep: () => Promise.resolve(),
    after: () => ({ cancel: () => {} }),
  };
  const registry = new Registry({
    topic,
    loop: { clock: { monotonicMs: () => 0 }, timers },
    random: { next: () => 0, below: () => 0, bytes: (length) => new Uint8Array(length) },
    sandbox: sandboxInProcess(() => Promise.resolve(parsePlain)),
    logger: silentLogger,
    defaultLevel: "BACKWARD",
    isStrict: false,
    maxBytes,
  });
  return { registry, topic };
}

/** A schema as a client sends it. */
export function sent(subject: string, schema: string, options: Partial<SentSchema> = {}): SentSchema {
  return {
    subject,
    schema,
    schemaType: "AVRO",
    references: [],
    metadata: null,
    ruleSet: null,
    id: null,
    version: null,
    normalize: false,
    ...options,
  };
}
