/** Decodes records with their schemas, within the limits that all commands share. */

import { ReadableRecords } from "../../../tools/registry/reading/readable_records.ts";
import type { SchemaFinder } from "../../../tools/registry/schema_finder.ts";
import { MAX_JSON_BYTES } from "../../../common/schemas/schema.ts";
import type { CliContext } from "../../context.ts";

/** How long records wait for their schemas, in milliseconds. */
const SCHEMA_TIMEOUT_MS = 10_000;

export function readableRecordsOf({ find }: SchemaFinder, { platform }: CliContext): ReadableRecords {
  const { clock, timers } = platform;
  return new ReadableRecords({
    clock,
    timers,
    timeoutMs: SCHEMA_TIMEOUT_MS,
    maxJsonBytes: MAX_JSON_BYTES,
    find,
  });
}
