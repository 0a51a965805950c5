/** Checks exported records before they are stored: their bytes against their decoded JSON, and a file as a whole. */

import { decodedField } from "../../admin/records/new_record.ts";
import type { Copy } from "../../admin/records/originals.ts";
import { misreadings } from "../../admin/records/schema_ids.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { ReadableRecords } from "../../registry/reading/readable_records.ts";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { indexOfBytes } from "../../core/collections/lists.ts";
import { UsageError } from "../../core/errors.ts";
import type { CliContext } from "../context.ts";
import { CommandError } from "../exit.ts";
import { type Draft, placeOf } from "../shared/records/draft.ts";
import { schemaFlag, unusedDecoded } from "../shared/records/json_record.ts";
import { openSchemasLater } from "../shared/schemas/later_sources.ts";
import { readableRecordsOf } from "../shared/schemas/readable.ts";
import { openSource } from "../shared/terminal/input.ts";
import type { ProduceOptions } from "./command.ts";
import { readLines } from "./input.ts";
import type { RecordMaker } from "./records.ts";

/** How many records of a file are compared at once. */
const MAX_TOGETHER = 5_000;
/** The most lines of a file that show how its keys are placed. */
const MAX_SAMPLE = 1_000;
const [DECODED, KEY] = [encodeUtf8("decoded"), encodeUtf8("key")];

export class CopyCheck {
  readonly #options: ProduceOptions;
  readonly #context: CliContext;
  readonly #topic: string;
  readonly #schemas: ReturnType<typeof openSchemasLater>;
  readonly #readable: ReadableRecords;

  constructor(cluster: Cluster, options: ProduceOptions, context: CliContext) {
    [this.#options, this.#context, this.#topic] = [options, context, options.topic];
    this.#schemas = openSchemasLater(cluster, options, context);
    this.#readable = readableRecordsOf(this.#schemas, context);
  }

  /** Returns why drafts must not be stored. `onWarning` is called for each copy that could not be compared. */
  async refusals(drafts: readonly Draft[], onWarning: (text: string) => void): Promise<Map<Draft, string>> {
    const copies = drafts.flatMap((draft) => draft.copies?.map((copy) => ({ ...copy, draft })) ?? []);
    const found = copies.length === 0
      ? []
      : await misreadings(copies, this.#topic, { readable: this.#readable });
    const refusals = new Map<Draft, string>();
    for (const [index, problem] of found.entries()) {
      const { part, draft } = copies[index]!;
      if (problem?.isRefused) {
        refusals.set(
          draft,
          `field "${decodedField(part)}" ${problem.text}; to store the JSON, pass ${
            schemaFlag(part)
          } with a subject ` +
            `such as ${draft.origin?.topic ?? this.#topic}-${part}; to store the bytes, remove the field`,
        );
      } else if (problem !== null) onWarning(`${problem.text}; ${unusedDecoded(part)}`);
    }
    return refusals;
  }

  /**
   * Reads the input if it is a file. Returns keys and places from all its parts, as its beginning may have only one
   * partition. Throws {@link CommandError} for a record that must not be stored: the cure is a flag, and a second run
   * would store all other lines twice. A pipe cannot be read twice.
   */
  async examineFile(make: RecordMaker, maxLineBytes: number): Promise<Copy[]> {
    const source = openSource(this.#options.file, this.#context);
    try {
      if (source.part() === null) return [];
      const lines = await readLines(source, this.#options, maxLineBytes);
      const places = new Map<Draft, string>();
      let [number, step, sample] = [0, 1, [] as { readonly number: number; readonly copy: Copy }[]];
      while (await lines.fill()) {
        for (let line = lines.next(); line !== undefined; line = lines.next()) {
          number++;
          if (!(line instanceof Uint8Array)) continue;
          // A transaction is aborted, and needs no check.
          const decoded = this.#options.transaction ? null : draftWith(DECODED, line, make);
          if (decoded !== null) places.set(decoded, `${lines.unit} ${number}`);
          if (places.size === MAX_TOGETHER) await this.#check(places);
          const keyed = number % step === 0 ? decoded ?? draftWith(KEY, line, make) : null;
          const copy = keyed && placeOf(keyed);
          if (copy === null || sample.push({ number, copy }) < MAX_SAMPLE) continue;
          step *= 2;
          sample = sample.filter((one) => one.number % step === 0);
        }
        await this.#check(places);
      }
      return sample.map(({ copy }) => copy);
    } finally {
      source.close();
    }
  }

  /** Throws for the first of these drafts that must not be stored, and otherwise forgets them. */
  async #check(places: Map<Draft, string>): Promise<void> {
    for (const [draft, reason] of await this.refusals([...places.keys()], () => {})) {
      throw new CommandError(`${places.get(draft)}: ${reason}. Nothing was stored`);
    }
    places.clear();
  }

  close(): void {
    this.#schemas.close();
  }
}

/** Parses a line only if it has the bytes of `name`. An invalid line is reported when its turn comes. */
function draftWith(name: Uint8Array, line: Uint8Array, make: RecordMaker): Draft | null {
  try {
    return indexOfBytes(line, name) >= 0 ? make(line) : null;
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}
