/**
 * The model of transactions (KIP-98), in the manner of Jepsen's tests of Kafka. No record of an aborted or open
 * transaction is read. Each record of a committed transaction is stored once, and a transaction is in all of its
 * partitions or in none. The output of a loop matches the position that it has committed.
 */

import type { Findings } from "../findings.ts";

/** A partition, as `topic-0`. */
export type Place = string;

/** The record from which another record was derived. */
export interface Source {
  readonly place: Place;
  readonly offset: number;
}

interface Written {
  readonly name: string;
  readonly place: Place;
  readonly txn: KnownTxn;
  readonly source: Source | null;
  /** The offset at which the record was read; -1 before. */
  offset: number;
}

/** A transaction of a client. */
export interface KnownTxn {
  readonly name: string;
  readonly records: Written[];
  /** Whether a commit was requested: from then on the transaction's records may be read at any time. */
  isAsked: boolean;
  /** Whether the commit was acknowledged. */
  isCommitted: boolean;
}

/** A record that a consumer of committed records was given. */
export interface ReadCommitted {
  readonly name: string;
  readonly offset: number;
}

export class Transactions {
  readonly #findings: Findings;
  readonly #records = new Map<string, Written>();
  /** By place: which record is at an offset. */
  readonly #offsets = new Map<Place, Map<number, string>>();
  /** The record derived from each source, by place and offset. */
  readonly #copies = new Map<string, string>();
  readonly #txns: KnownTxn[] = [];

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  begin(name: string): KnownTxn {
    const txn = { name, records: [], isAsked: false, isCommitted: false };
    this.#txns.push(txn);
    return txn;
  }

  /** A record is about to be sent. */
  onSending(
    txn: KnownTxn,
    record: { readonly name: string; readonly place: Place; readonly source: Source | null },
  ): void {
    const written = { ...record, txn, offset: -1 };
    txn.records.push(written);
    this.#records.set(record.name, written);
  }

  /** A consumer of committed records has received a record. */
  onRead(place: Place, { name, offset }: ReadCommitted): void {
    const written = this.#records.get(name);
    const where = `${place} at ${offset}`;
    if (written === undefined) {
      return this.#findings.report("only what was sent in transactions is read", `${name} in ${where}`);
    }
    const { txn, source } = written;
    this.#findings.require(
      txn.isAsked,
      "no aborted or open transaction is read",
      () => `${name} of ${txn.name} in ${where}`,
    );
    this.#findings.require(
      written.place === place && (written.offset < 0 || written.offset === offset),
      "a committed record is there once",
      () => `${name} in ${where}, and in ${written.place} at ${written.offset}`,
    );
    written.offset = offset;
    const there = this.#offsetsOf(place);
    this.#findings.require(
      (there.get(offset) ?? name) === name,
      "a committed record stays where it is",
      () => `${name} in ${where}, where ${there.get(offset)} was`,
    );
    there.set(offset, name);
    if (source !== null) this.#onCopy(source, name, where);
  }

  #onCopy(source: Source, name: string, where: string): void {
    const key = `${source.place} ${source.offset}`;
    const before = this.#copies.get(key) ?? name;
    this.#findings.require(
      before === name,
      "a record is processed once",
      () => `${key} is in ${name} (${where}) and in ${before}`,
    );
    this.#copies.set(key, name);
  }

  #offsetsOf(place: Place): Map<number, string> {
    let offsets = this.#offsets.get(place);
    if (offsets === undefined) this.#offsets.set(place, offsets = new Map());
    return offsets;
  }

  /** Checks the records read from all logs, `there`: each transaction must be present completely or not at all. */
  checkAll(there: ReadonlyMap<Place, readonly ReadCommitted[]>): void {
    const names = new Set<string>();
    for (const [place, records] of there) {
      const last = new Map<string, number>();
      for (const { name } of records) {
        names.add(name);
        const [producer = "", number] = name.split("/");
        this.#findings.require(
          Number(number) > (last.get(producer) ?? -1),
          "a producer's committed records are in order",
          () => `${name} in ${place} comes behind ${producer}/${last.get(producer)}`,
        );
        last.set(producer, Number(number));
      }
    }
    for (const txn of this.#txns) {
      const found = txn.records.filter(({ name }) => names.has(name)).length;
      const missing = () =>
        txn.records.filter(({ name }) => !names.has(name)).map(({ name, place }) => `${name} (${place})`);
      this.#findings.require(
        found === txn.records.length || !txn.isCommitted,
        "a committed transaction is there",
        () => `${txn.name} lacks ${missing().join(", ")}`,
      );
      this.#findings.require(
        found === 0 || found === txn.records.length,
        "a transaction is there whole or not at all",
        () => `${txn.name} lacks ${missing().join(", ")}`,
      );
    }
  }

  /** A loop has committed `position`: exactly the records before it were processed. */
  checkPosition(place: Place, position: number, source: readonly ReadCommitted[]): void {
    for (const { name, offset } of source) {
      const copy = this.#copies.get(`${place} ${offset}`);
      this.#findings.require(
        (copy !== undefined) === (offset < position),
        "positions and what was made of the records before them go together",
        () => `${name} at ${offset} of ${place} is in ${copy ?? "nothing"}, the position is ${position}`,
      );
    }
  }
}
