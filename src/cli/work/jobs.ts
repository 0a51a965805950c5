/** The interface and helpers that both kinds of jobs share: running a command, and posting to an HTTP service. */

import { type Delivery, idOf, type Outcome } from "../../client/share/deliveries.ts";
import type { Deferral } from "../../client/share/job_slots.ts";
import { textOf } from "../../common/core/bytes/utf8.ts";

export interface Jobs {
  /** Resolves when jobs can run, or after {@link stop}. */
  ready?(): Promise<void>;
  /**
   * Runs the job for one record, and ends it when `signal` aborts. Rejects only if no job can run at all, which stops
   * the worker.
   */
  run(delivery: Delivery, signal: AbortSignal): Promise<Outcome | Deferral>;
  /** Called when the worker is stopping. */
  stop(): void;
  /** Ends the running jobs at once. */
  kill(): void;
}

export const ACCEPTED: Outcome = { type: "accept" };

/**
 * Returns the outcome of a failed job: reject or release. Its reason is `summary`, followed by the last line of
 * `detail`.
 */
export function failure(
  summary: string,
  { isRejected, detail }: { isRejected: boolean; detail: string },
): Extract<Outcome, { reason: string }> {
  const line = detail.trimEnd().split("\n").at(-1)!.trim();
  return { type: isRejected ? "reject" : "release", reason: line === "" ? summary : `${summary}: ${line}` };
}

/**
 * Returns all fields of a record except its value, under names such as `KEY` and `HEADER_TRACE_ID`. If a field is not
 * valid UTF-8 or contains NUL, it is encoded in base64, and its name gets the suffix `_BASE64`. If several headers have
 * the same name, the last one wins.
 */
export function fieldsOf(delivery: Delivery): Map<string, string> {
  const { topic, partition, offset, timestamp, deliveryCount, key, value, headers } = delivery;
  const fields = new Map([
    ["TOPIC", topic],
    ["PARTITION", String(partition)],
    ["OFFSET", String(offset)],
    ["TIMESTAMP", String(timestamp)],
    ["DELIVERY_COUNT", String(deliveryCount)],
    ["JOB_ID", idOf(delivery)],
  ]);
  // Counts the uses of each name. If headers such as `a-b` and `a_b` map to the same name, the later ones get the
  // suffixes `_2`, `_3` and so on.
  const uses = new Map<string, number>();
  const set = (name: string, bytes: Uint8Array | null) => {
    if (bytes === null) return;
    const text = bytes.includes(0) ? null : textOf(bytes);
    let free;
    do {
      const use = (uses.get(name) ?? 0) + 1;
      uses.set(name, use);
      free = `${name}${use === 1 ? "" : `_${use}`}${text === null ? "_BASE64" : ""}`;
    } while (fields.has(free));
    fields.set(free, text ?? bytes.toBase64());
  };
  if (value === null) fields.set("TOMBSTONE", "1");
  set("KEY", key);
  for (const [name, bytes] of new Map(headers.map((header) => [header.key, header.value]))) {
    set(`HEADER_${name.replaceAll(/\W/g, "_").toUpperCase()}`, bytes);
  }
  return fields;
}

/** Returns the name of a header of which {@link fieldsOf} drops a value, if there is one. */
export function repeatedHeaderOf({ headers }: Delivery): string | undefined {
  const last = new Map(headers.map((header) => [header.key, header]));
  return headers.find((header) => last.get(header.key) !== header)?.key;
}

/** Matches the field names that {@link fieldsOf} sets only for some records. For example, a record may have no key. */
export const OPTIONAL_FIELD = /^(KEY|KEY_BASE64|TOMBSTONE|HEADER_.*)$/;
