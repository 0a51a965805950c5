/**
 * Keeps a `TopicWriter` for each topic that a client sends to. A client opens it before its first record for the topic,
 * and again after a refusal, an admin operation, or a change of its `key.partitioner`.
 */

import type { Cluster } from "../../client/cluster.ts";
import { partitionerConfigOf } from "../../client/key_placement.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { RECORD_PARTS } from "../../common/schemas/wire_format.ts";
import { OperationError } from "../../tools/admin/errors.ts";
import type { InputRecord } from "../../tools/admin/records/input_record.ts";
import {
  type Advice,
  TopicWriter,
  type WriterOptions,
} from "../../tools/admin/records/input/topic_writer.ts";
import type { Encoding } from "./encoding.ts";

/** The formats that write text. An application that names another format has stated its bytes. */
const TEXT_FORMATS: readonly unknown[] = [undefined, "text", "json"];

const ADVICE: Advice = {
  schema: (part) => `pass { ${part}: "schema" }`,
  partitioner: () => "pass a partitioner to connect",
};

interface Options extends Pick<WriterOptions, "hasSubject"> {
  /** Whether the application has chosen a partitioner, so that the topic's does not matter. */
  readonly hasPartitioner: boolean;
}

interface Opened {
  readonly writer: TopicWriter;
  /** Whether records with keys can be sent. Only they need the topic's partitioner. */
  readonly takesKeys: boolean;
  /** The number of partitions when it was opened. */
  readonly count: number;
  hasWarned: boolean;
}

export class TopicWriters {
  readonly #cluster: Cluster;
  readonly #options: Options;
  readonly #opened = new Map<string, Opened>();

  constructor(cluster: Cluster, options: Options) {
    this.#cluster = cluster;
    this.#options = options;
  }

  isReadyFor(topic: string, hasKeys: boolean): boolean {
    const opened = this.#opened.get(topic);
    if (opened === undefined || !hasKeys) return opened !== undefined;
    // A topic of one partition shows no partitioner. Any other keeps its own, although its keys no longer fit.
    return opened.takesKeys && (opened.count > 1 || opened.writer.count === 1);
  }

  /** The cluster must have the metadata of the topic. */
  async open(topic: string, hasKeys: boolean): Promise<void> {
    const { hasPartitioner, hasSubject } = this.#options;
    const writer = await TopicWriter.open(this.#cluster, topic, { advice: ADVICE, hasSubject });
    const { count } = writer;
    if (hasKeys && !hasPartitioner) await writer.findPartitioner();
    if (this.isReadyFor(topic, true)) return;
    this.#opened.set(topic, { writer, takesKeys: hasKeys || hasPartitioner, count, hasWarned: false });
  }

  /** Forgets a topic if its `key.partitioner` has changed. The keys are not sampled again otherwise. Never rejects. */
  async revalidate(topic: string): Promise<void> {
    const known = this.#opened.get(topic)?.writer.partitionerConfig;
    try {
      if (known !== undefined && known !== (await partitionerConfigOf(this.#cluster, topic) ?? known)) {
        this.forget(topic);
      }
    } catch (error) {
      this.#cluster.options.logger.warn("failed to look up the partitioner of a topic", {
        topic,
        reason: messageOf(error),
      });
    }
  }

  /** Forgets one topic, or all. */
  forget(topic?: string): void {
    if (topic === undefined) this.#opened.clear();
    else this.#opened.delete(topic);
  }

  /** Returns the records for the producer. Throws {@link UsageError} if the topic cannot take one of them. */
  placed(records: readonly ProducerRecord[], { topic, formats }: Encoding): readonly ProducerRecord[] {
    const opened = this.#opened.get(topic)!;
    const { writer } = opened;
    const rawParts = writer.hasSchemas
      ? RECORD_PARTS.filter((part) => !TEXT_FORMATS.includes(formats[part]))
      : null;
    try {
      return records.map((given) => {
        const record = writer.placed<InputRecord>(
          rawParts === null ? given : { ...given, rawParts },
          undefined,
        );
        if (record.warnings !== undefined && !opened.hasWarned) {
          opened.hasWarned = true;
          this.#cluster.options.logger.warn(record.warnings.join("; "));
        }
        return record;
      });
    } catch (error) {
      if (!(error instanceof OperationError)) throw error;
      this.forget(topic);
      throw new UsageError(`send: ${error.message}`);
    }
  }
}
