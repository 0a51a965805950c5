/**
 * Compares an exported key or value that is produced again (a "copy") with its original bytes, before its JSON is
 * encoded with a schema. If it is unchanged, the caller can store those bytes. An edited one keeps the original's
 * Protobuf message type, and is refused if it would lose a part of the original.
 */

import { decodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { parseGiven, printExact } from "../../../common/core/text/exact_json.ts";
import type { SandboxedSchema } from "../../registry/sandbox/sandboxed_schema.ts";
import { checkWriter, type Unwritten, type Writer } from "../../registry/sandbox/record_encoder.ts";
import type { Outcome } from "../../registry/sandbox/cheap_work.ts";
import { type ItemTask, outcomesOf } from "../../registry/sandbox/record_jobs.ts";
import { MAX_JSON_BYTES, SchemaError } from "../../../common/schemas/schema.ts";
import { InvalidValue } from "../schema.ts";
import { isUnedited } from "./same_json.ts";

/** The stored form of a key or value. */
export interface Original {
  /** The data, without the schema id. */
  readonly data: Uint8Array;
  /** The schema that the data name; null if the registry does not have it. */
  readonly schema: SandboxedSchema | null;
  /** Whether the copy is to be written with that same schema. */
  readonly hasSameSchema: boolean;
}

export interface ImportedRecord extends Unwritten {
  /** Null for a new key or value. */
  readonly original: Original | null;
  /** Whether no JSON library has changed the JSON, so that every difference from the original is meant. */
  readonly isExact?: boolean | undefined;
}

export interface Comparison extends Unwritten {
  /** Whether the JSON, the schema and the message type are those of the original, so that its bytes can be stored. */
  isUnchanged: boolean;
  /** Why the copy must not be stored. */
  refusal?: InvalidValue;
}

type Compared = ImportedRecord & Comparison & { writer: Writer };

/** Returns each copy with the writer to encode it with. `party` names the caller to the schema sandbox. */
export async function compareCopies<Part extends ImportedRecord>(
  parts: readonly Part[],
  party: string,
): Promise<(Part & Comparison)[]> {
  const all = parts.map((one): Part & Compared => ({ ...one, isUnchanged: false }));
  const decoded: Compared[] = [];
  const known = all.filter(({ original }) => original?.schema);
  await eachOriginal(known, { kind: "decode", maxJsonBytes: MAX_JSON_BYTES }, party, (copy, { bytes }) => {
    if (bytes === null) return;
    const stored = decodeUtf8(bytes, 0, bytes.length);
    decoded.push(copy);
    try {
      const isSame = copy.isExact
        ? printExact(parseGiven(stored)) === copy.json
        : isUnedited(stored, copy.json);
      copy.isUnchanged = isSame && copy.original!.hasSameSchema;
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      copy.refusal = error;
    }
  });
  await keepMessageTypes(all, new Set(decoded), party);
  const changed = decoded.filter(({ isUnchanged, isExact }) => !isUnchanged && !isExact);
  await eachOriginal(changed, { kind: "editLoss" }, party, (copy, { problem }) => {
    if (problem?.kind !== "remark") return;
    copy.refusal ??= new InvalidValue(
      `would lack a part of the original (${problem.text}); to accept that, send the JSON without the other fields of the export`,
    );
  });
  return all;
}

/** Gives each Protobuf copy whose writer names no message type that of its original. */
async function keepMessageTypes(all: readonly Compared[], decoded: ReadonlySet<Compared>, party: string) {
  const copies = all.filter(({ writer, original }) => original && writer.schema.source.type === "PROTOBUF");
  const names = new Map<Compared, string>();
  const named = copies.filter((one) => decoded.has(one) && one.original!.schema!.source.type === "PROTOBUF");
  await eachOriginal(named, { kind: "inspect", checksData: false }, party, (copy, { bytes }) => {
    if (bytes !== null) names.set(copy, decodeUtf8(bytes, 0, bytes.length));
  });
  const writers = new Map<Writer, Map<string, Writer | null>>();
  for (const copy of copies) {
    const { writer, original } = copy;
    const message = names.get(copy);
    if (writer.message !== undefined) {
      copy.isUnchanged &&= writer.message === message;
      continue;
    }
    if (message !== undefined) {
      const byName = writers.get(writer) ?? writers.set(writer, new Map()).get(writer)!;
      if (!byName.has(message)) byName.set(message, await withMessage(writer, message, party));
      copy.writer = byName.get(message) ?? writer;
    }
    // The first message of one schema is the natural match for the first of another.
    const wasFirst = original!.data[0] === 0 || (original!.schema?.source.type ?? "PROTOBUF") !== "PROTOBUF";
    if (copy.writer !== writer || wasFirst) continue;
    const why = message === undefined
      ? "has an original whose message type is unknown"
      : `has a schema that has no message "${message}"`;
    copy.refusal ??= new InvalidValue(`${why}; name the message to write`);
  }
}

/** Null if the writer's schema has no such message. */
async function withMessage(writer: Writer, message: string, party: string): Promise<Writer | null> {
  try {
    await checkWriter({ ...writer, message }, party);
    return { ...writer, message };
  } catch (error) {
    if (error instanceof SchemaError) return null;
    throw error;
  }
}

async function eachOriginal(
  copies: readonly Compared[],
  task: ItemTask,
  party: string,
  visit: (copy: Compared, outcome: Outcome) => void,
): Promise<void> {
  const items = copies.map(({ original }) => ({ schema: original!.schema!, bytes: original!.data }));
  let done = 0;
  for await (const some of outcomesOf(items, { task, party })) {
    for (const outcome of some) visit(copies[done++]!, outcome);
  }
}
