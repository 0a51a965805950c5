/** Compares what the schema ids of records mean in two clusters, because a copy keeps the id of its original. */

import { messageOf } from "../../../../core/errors.ts";
import { printExact } from "../../../../core/text/exact_json.ts";
import { urlPath } from "../../../../core/text/url_path.ts";
import type { StoredRecord } from "./stored_record.ts";

/** A topic, with a function that sends GET to the registry of its cluster. */
interface Side {
  readonly topic: string;
  get(path: string): Promise<unknown>;
}

interface Found {
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly { name: string; subject: string; version: number }[];
}

/** The schema ids of a record, each as `PART ID`. */
export function schemaIdsOf(record: Pick<StoredRecord, "keySchema" | "valueSchema">): string[] {
  return (["key", "value"] as const).flatMap((part) => {
    const used = record[`${part}Schema`];
    return used ? `${part} ${used.id}` : [];
  });
}

/** The text of a schema and of all that it refers to, without the names and numbers that a registry gives them. */
async function wholeSchema(side: Side, path: string, seen = new Set<string>()): Promise<unknown> {
  if (seen.has(path)) return null;
  seen.add(path);
  const { schemaType = "AVRO", schema, references = [] } = await side.get(path) as Found;
  const all: unknown[] = [schemaType, schema];
  for (const { name, subject, version } of references) {
    all.push(name, await wholeSchema(side, urlPath("subjects", subject, "versions", version), seen));
  }
  return all;
}

/** Returns a warning for each of {@link schemaIdsOf} that is not known to name the same schema on both sides. */
export async function schemaWarnings(ids: Iterable<string>, from: Side, to: Side): Promise<string[]> {
  const warnings: string[] = [];
  for (const one of ids) {
    const [part, id] = one.split(" ");
    const textIn = async (side: Side) =>
      printExact(await wholeSchema(side, `/schemas/ids/${id}?subject=${side.topic}-${part}`));
    try {
      if (await textIn(from) === await textIn(to)) continue;
      warnings.push(
        `Schema id ${id} names another schema in the target cluster. Consumers may read the ${part}s as other data.`,
      );
    } catch (error) {
      warnings.push(`Schema id ${id} could not be compared with the target cluster: ${messageOf(error)}`);
    }
  }
  return warnings;
}
