/**
 * Applies what a topic states about its records: its subjects in the schema registry, and its config `key.partitioner`.
 * A client reads them before its first record for the topic, and again after a refusal or an admin operation.
 */

import type { Cluster } from "../../client/cluster.ts";
import { statedPartitionerOf } from "../../client/key_placement.ts";
import { PARTITIONER_NAMES } from "../../client/partitioner.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { partsWithSubject, type SchemaParts } from "../../client/topic_schemas.ts";
import { UsageError } from "../../common/core/errors.ts";
import { isPlainText } from "../../common/schemas/wire_format.ts";
import type { Encoding } from "./encoding.ts";

interface Rules {
  readonly schemaParts: SchemaParts;
  readonly partitioner: string | undefined;
}

/** The formats that write text. An application that names another format has stated its bytes. */
const TEXT_FORMATS: readonly unknown[] = [undefined, "text", "json", "json-bigint"];

export class TopicRules {
  readonly #cluster: Cluster;
  readonly #hasPartitioner: boolean;
  readonly #hasSubject: ((subject: string) => Promise<boolean>) | undefined;
  readonly #known = new Map<string, Rules>();

  /** `hasPartitioner` tells whether the application has chosen one, and `hasSubject` queries a registry that it names. */
  constructor(
    cluster: Cluster,
    options: {
      readonly hasPartitioner: boolean;
      readonly hasSubject: ((subject: string) => Promise<boolean>) | undefined;
    },
  ) {
    this.#cluster = cluster;
    this.#hasPartitioner = options.hasPartitioner;
    this.#hasSubject = options.hasSubject;
  }

  /** Returns the rules of a topic if they are loaded. */
  known(topic: string): Rules | undefined {
    return this.#known.get(topic);
  }

  /** The cluster must have the metadata of the topic. */
  async load(topic: string): Promise<Rules> {
    const cluster = this.#cluster;
    const [schemaParts, partitioner] = await Promise.all([
      partsWithSubject(cluster, topic, this.#hasSubject),
      this.#hasPartitioner ? undefined : statedPartitionerOf(cluster, topic),
    ]);
    const rules = { schemaParts, partitioner };
    this.#known.set(topic, rules);
    return rules;
  }

  /** Forgets the rules of one topic, or of all. */
  forget(topic?: string): void {
    if (topic === undefined) this.#known.clear();
    else this.#known.delete(topic);
  }

  /** Returns the records with the topic's partitioner. Throws {@link UsageError} if the topic cannot take one of them. */
  applied(
    { schemaParts, partitioner }: Rules,
    records: readonly ProducerRecord[],
    { topic, formats }: { readonly topic: string; readonly formats: Encoding["formats"] },
  ): readonly ProducerRecord[] {
    const plain = schemaParts.find((part) =>
      TEXT_FORMATS.includes(formats[part]) && records.some((one) => isPlainText(one, part))
    );
    if (plain !== undefined) {
      this.#refuse(
        topic,
        `has the subject "${topic}-${plain}"; pass { ${plain}: "schema" } to encode the ${plain}`,
      );
    }
    if (
      partitioner === "custom" &&
      records.some(({ key, partition }) => key !== null && partition === undefined)
    ) {
      this.#refuse(
        topic,
        "has key.partitioner=custom; give the record a partition, or pass a partitioner to connect",
      );
    }
    const hash = PARTITIONER_NAMES.find((name) => name === partitioner);
    return hash === undefined || hash === "java" ? records : records.map((one) => ({ ...one, hash }));
  }

  #refuse(topic: string, reason: string): never {
    this.forget(topic);
    throw new UsageError(`send: topic "${topic}" ${reason}`);
  }
}
