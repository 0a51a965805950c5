/** What programs have sent with `sluice/client`, held against what they were told and what the logs have. */

import type { Findings } from "../findings.ts";

/** Finds the names of records in text. A name is the sender's process and a number that increases with each record. */
export const RECORD_NAME = /<([\d.#]+)\/(\d+)>/g;

export function recordName(sender: string, number: number): string {
  return `<${sender}/${number}>`;
}

/** Where a record is. */
export interface Place {
  readonly partition: number;
  readonly offset: number;
}

interface SentRecord {
  readonly value: string;
  /** The round without faults in which it was sent, or -1. */
  readonly round: number;
  hasLeft: boolean;
  /** Whether its call was rejected before it had left the client. */
  isDropped: boolean;
  acknowledged: Place | null;
  stored: Place | null;
  isCopied: boolean;
}

export class SentRecords {
  /** The acknowledged records that nobody has found in the log yet. */
  readonly unstored = new Set<string>();
  /** The stored records whose copy nobody has found yet. */
  readonly uncopied = new Set<string>();
  /** The last round without faults of which a record was copied. */
  copiedRound = -1;
  readonly #findings: Findings;
  readonly #records = new Map<string, SentRecord>();
  /** By sender and partition, the number of the last stored record. */
  readonly #lastStored = new Map<string, number>();

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  onSent(name: string, { value, round }: Pick<SentRecord, "value" | "round">): void {
    const unknown = { hasLeft: false, isDropped: false, acknowledged: null, stored: null, isCopied: false };
    this.#records.set(name, { value, round, ...unknown });
  }

  /** The client has written the record to a connection. */
  onLeft(name: string): void {
    const record = this.#records.get(name)!;
    record.hasLeft = true;
    this.#findings.require(
      !record.isDropped,
      "a send that was rejected before it left is dropped",
      () => name,
    );
  }

  onRejected(name: string): void {
    const record = this.#records.get(name)!;
    record.isDropped = !record.hasLeft;
  }

  /** For the records of a topic whose whole log is read. */
  onAcknowledged(name: string, place: Place): void {
    const record = this.#records.get(name)!;
    record.acknowledged = place;
    if (record.stored === null) this.unstored.add(name);
    this.#comparePlaces(name, record);
  }

  /** The records of each partition come in the order of their offsets. */
  onStored(value: string, place: Place): void {
    const [name = "", sender, number] = value.matchAll(RECORD_NAME).next().value ?? [];
    const record = this.#records.get(name);
    const at = `${place.partition} at ${place.offset}`;
    if (record?.value !== value) {
      return this.#findings.report("a record is stored as it was sent", `${at}: ${value.slice(0, 60)}`);
    }
    this.#findings.require(
      record.stored === null,
      "a sent record is stored once",
      () => `${name} is in ${at}, and at ${record.stored!.offset}`,
    );
    const [line, own] = [`${sender} ${place.partition}`, Number(number)];
    const last = this.#lastStored.get(line) ?? -1;
    this.#findings.require(
      own > last,
      "records are stored in the order of the calls",
      () => `${name} is in ${at}, behind number ${last}`,
    );
    this.#lastStored.set(line, own);
    record.stored = place;
    this.unstored.delete(name);
    if (!record.isCopied) this.uncopied.add(name);
    this.#comparePlaces(name, record);
  }

  /** A committed transaction has the result of a record. */
  onCopied(value: string): void {
    const [name = ""] = value.match(RECORD_NAME) ?? [];
    const record = this.#records.get(name);
    if (record?.value !== value) {
      return this.#findings.report("a copy has the bytes of its record", value.slice(0, 60));
    }
    this.#findings.require(!record.isCopied, "transactions give each result once", () => name);
    record.isCopied = true;
    this.uncopied.delete(name);
    this.copiedRound = Math.max(this.copiedRound, record.round);
  }

  #comparePlaces(name: string, { acknowledged, stored }: SentRecord): void {
    if (acknowledged === null || stored === null) return;
    this.#findings.require(
      acknowledged.partition === stored.partition && [stored.offset, -1].includes(acknowledged.offset),
      "a record is where its sender was told",
      () => `${name}: told ${JSON.stringify(acknowledged)}, stored ${JSON.stringify(stored)}`,
    );
  }
}
