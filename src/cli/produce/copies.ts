/** Warns of exported keys and values whose schema ids do not give their JSON in this cluster. */

import { type CopiedBytes, misreadings } from "../../admin/records/schema_ids.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { ReadableRecords } from "../../registry/reading/readable_records.ts";
import type { CliContext } from "../context.ts";
import { unusedDecoded } from "../shared/records/json_record.ts";
import { openSchemasLater } from "../shared/schemas/later_sources.ts";
import { readableRecordsOf } from "../shared/schemas/readable.ts";
import type { ProduceOptions } from "./command.ts";

export class CopyCheck {
  /** The copies that the next call of {@link warnings} checks. */
  readonly waiting: CopiedBytes[] = [];
  readonly #topic: string;
  readonly #schemas: ReturnType<typeof openSchemasLater>;
  readonly #readable: ReadableRecords;

  constructor(cluster: Cluster, options: ProduceOptions, context: CliContext) {
    this.#topic = options.topic;
    this.#schemas = openSchemasLater(cluster, options, context);
    this.#readable = readableRecordsOf(this.#schemas, context);
  }

  /** Returns each warning once for every copy that it concerns. */
  async warnings(): Promise<string[]> {
    const copies = this.waiting.splice(0);
    const texts = await misreadings(copies, this.#topic, { readable: this.#readable });
    return texts.flatMap((text, at) => text === null ? [] : [text, unusedDecoded(copies[at]!.part)]);
  }

  close(): void {
    this.#schemas.close();
  }
}
