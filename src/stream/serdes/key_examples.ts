/**
 * Finds the registry schemas in a sample of a source topic's keys, before the application processes them. The
 * co-partitioning check compares these schemas, and joins use them to normalize their look-up keys.
 */

import { schemaDataOf } from "../../common/schemas/wire_format.ts";
import { readersOf, serdesOfSource, type Topology } from "../graph/topology.ts";
import type { Header } from "../../common/serdes/serde.ts";
import { type KeyPrefix, prefixOf, seeKey } from "./application_schemas.ts";
import { blameRegistry, readerSchemaOf } from "../../common/serdes/schemas.ts";

/** The schema and the Protobuf message of some keys. */
export interface KeyExample {
  /** The schema id, and any Protobuf message, with which the key bytes begin; null if the id is in a header. */
  readonly prefix: KeyPrefix | null;
  readonly message?: string | undefined;
}

/**
 * Returns an example for each schema and message among `keys`, and registers them with the serdes that read `topic`.
 * Rows that come from a changelog have a schema that no serde has read yet.
 */
export async function learnKeySchemas(
  topology: Topology,
  topic: string,
  keys: readonly { readonly key: Uint8Array; readonly headers?: readonly Header[] | undefined }[],
): Promise<KeyExample[]> {
  const { registry } = topology.schemas;
  const { reading } = serdesOfSource(topology, topic)!.keySerde;
  const readers = topology.subtopologies.flatMap((one) => readersOf(topology, one, topic))
    .flatMap(({ serdes }) => serdes?.keySerde ?? []).filter((one) => one.reading?.reader === reading?.reader);
  const examples = new Map<string, KeyExample>();
  for (const { key, headers = [] } of reading === undefined ? [] : keys) {
    const { schema: name, data, isInHeader } = schemaDataOf("key", key, headers) ?? {};
    const writer = name === undefined
      ? undefined
      : (await registry?.find(name, topic).catch(blameRegistry))?.parsed;
    if (name === undefined || writer === undefined) continue;
    const wanted = await readerSchemaOf(reading!, registry, topic);
    try {
      const message = writer.recordNameIn?.(data!);
      if (examples.has(`${name} ${message}`)) continue;
      const read = { name, schema: wanted ?? writer, data: wanted?.converterFrom(writer)(data!) ?? data! };
      for (const serde of readers) {
        if (serde.readKeys) seeKey(serde.readKeys, { ...read, typed: serde.reading?.typed });
      }
      examples.set(`${name} ${message}`, {
        prefix: isInHeader ? null : prefixOf(name, writer, message),
        message,
      });
    } catch {
      // A corrupt key fails its record, which reports the error.
    }
  }
  return [...examples.values()];
}
