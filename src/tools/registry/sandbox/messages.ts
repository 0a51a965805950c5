/** The messages between a process and its schema helper. Each is a head in JSON and a body of bytes. */

import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { VERSION } from "../../../common/core/version.ts";
import type { InputStream } from "../../../common/platform/process.ts";
import type { Schema, SchemaSource } from "../../../common/schemas/schema.ts";
import type { Framing } from "../../../common/schemas/wire_format.ts";
import type { TagEdit } from "./job_runner.ts";

/**
 * The first line that a helper process prints. It includes the version, because an upgrade may have replaced the
 * executable since the parent process started.
 */
export const GREETING = `sluice ${VERSION} schema helper 3\n`;
/**
 * A helper process that exceeds its time or memory limit prints a line with this prefix on standard error, and exits.
 */
export const LIMIT_MARK = "limit ";

export interface JobLimits {
  /** The maximum CPU time that the job may use, in milliseconds. */
  readonly maxMs: number;
  /** The maximum memory growth of the helper process, in bytes. */
  readonly maxMemoryBytes: number;
}

export type Form = "normalized" | "resolved" | "serialized" | "withoutExtensions" | "fingerprint";

/** The fields of a parsed schema that are plain data, so that the helper process can send them as JSON. */
export type SchemaFacts = Pick<
  Schema,
  | "canonical"
  | "recordName"
  | "hasSeveralMessages"
  | "fieldNames"
  | "flaw"
  | "maxCheapBytes"
  | "maxCheapJsonBytes"
>;

/**
 * A task that runs on each item (a key or value) in the body of a job message. Each item is encoded as the index of its
 * schema, its length, and its bytes.
 */
export type RecordTask =
  /**
   * Decodes the item to JSON. With `withNumbers`, the JSON of a Protobuf message is followed by a second line in which
   * 64-bit integers are numbers instead of strings.
   */
  | { readonly kind: "decode"; readonly maxJsonBytes: number; readonly withNumbers?: boolean }
  /** Returns the name of the record type or message type of the key or value. */
  | { readonly kind: "inspect"; readonly checksData: boolean }
  /** Returns nothing. The problem says what the item loses when it is decoded to JSON and encoded again. */
  | { readonly kind: "editLoss" }
  /** Encodes the item from JSON. `framings` has an entry for each schema of the job. */
  | { readonly kind: "encode"; readonly framings: readonly Framing[] };

/** The work that a job does. Most tasks use the job's first schema. Comparisons use its first and second schemas. */
export type Task =
  | { readonly kind: "facts" | "tags" | "isSameInFull" | "incompatibilities" }
  | { readonly kind: "form"; readonly form: Form }
  | { readonly kind: "cellTypes"; readonly message: string | undefined }
  | { readonly kind: "indexes"; readonly message: string }
  | { readonly kind: "editTags"; readonly edit: TagEdit }
  | RecordTask;

export interface Job {
  readonly task: Task;
  /** Identifies the schemas that this job uses, by their keys in the helper process's schema cache. */
  readonly keys: readonly number[];
  /** The schemas that the helper process must add to its cache, each with its cache key. */
  readonly added: readonly (readonly [key: number, source: SchemaSource])[];
  /** If true, the helper process clears its schema cache before it runs this job. */
  readonly forgets: boolean;
}

export interface Reply {
  readonly result?: unknown;
  /** The message of a `SchemaError`. */
  readonly error?: string;
  /** Whether the helper process has too little memory left to run another job. */
  readonly isSpent?: boolean;
}

/**
 * A problem with one key or value. The item has no result if it is "invalid" or has exceeded a time or memory "limit".
 * It has a result with a "breach" (the data violates its schema) and with a "remark" (only a warning).
 */
export interface Problem {
  readonly kind: "invalid" | "breach" | "remark" | "limit";
  readonly text: string;
}

/**
 * The problems that a {@link RecordTask} found, with the index of each item. The results themselves are in the reply's
 * body, each prefixed with its length.
 */
export type Problems = readonly (readonly [index: number, problem: Problem])[];

export interface Message<Head> {
  readonly head: Head;
  readonly body: Uint8Array;
}

/** Encodes the part of a message before its body: the lengths of head and body, then the head as JSON. */
export function startOfMessage(head: Job | Reply, bodyBytes: number): Uint8Array {
  const json = encodeUtf8(JSON.stringify(head));
  const bytes = new Uint8Array(8 + json.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, json.length);
  view.setUint32(4, bodyBytes);
  bytes.set(json, 8);
  return bytes;
}

/** Reads the next message. Returns null if the stream has ended. */
export async function readMessage<Head>(stream: Pick<InputStream, "read">): Promise<Message<Head> | null> {
  const lengths = await readBytes(stream, 8);
  if (lengths === null) return null;
  const view = new DataView(lengths.buffer);
  const headBytes = view.getUint32(0);
  const bytes = await readBytes(stream, headBytes + view.getUint32(4));
  return bytes && { head: JSON.parse(decodeUtf8(bytes, 0, headBytes)), body: bytes.subarray(headBytes) };
}

/** Reads exactly `length` bytes. Returns null if the stream ends first. */
export async function readBytes(
  stream: Pick<InputStream, "read">,
  length: number,
): Promise<Uint8Array | null> {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length;) {
    const count = await stream.read(bytes.subarray(at));
    if (count === 0) return null;
    at += count;
  }
  return bytes;
}
