/**
 * Extra passes of `sluice produce` over a JSON `--file`, which send nothing. One checks the decoded JSON of exported
 * records against their schemas, and one scans their keys to choose partitions. Neither runs for a pipe, which cannot
 * be read twice.
 */

import type { FileScan } from "../../admin/records/input/export_sources.ts";
import { type Draft, JsonPart } from "../../admin/records/input/json_part.ts";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { indexOfBytes } from "../../core/collections/lists.ts";
import { CommandError } from "../../core/command_error.ts";
import { UsageError } from "../../core/errors.ts";
import type { CliContext } from "../context.ts";
import { openSource } from "../shared/terminal/input.ts";
import type { ProduceOptions } from "./command.ts";
import { readLines } from "./input.ts";
import type { RecordMaker } from "./records.ts";
import type { RecordWriter } from "./schemas.ts";

const DECODED = encodeUtf8("decoded");

export interface InputFile {
  readonly options: ProduceOptions;
  readonly context: CliContext;
  readonly make: RecordMaker;
  readonly maxLineBytes: number;
}

/**
 * Throws {@link CommandError} if the decoded JSON of an exported record does not match the schema that its id names.
 * This runs before anything is sent, because rerunning a partly failed import would store the other lines twice.
 */
export async function checkDecodedExports(file: InputFile, writer: RecordWriter): Promise<void> {
  const exported = (part: Draft["key"]) =>
    part instanceof JsonPart && part.schema === "original" ? part : null;
  for await (const batch of batchesOf(file, DECODED)) {
    const drafts = batch.map(({ draft }) => ({
      ...draft,
      key: exported(draft.key),
      value: exported(draft.value),
    }));
    for (const [index, result] of (await writer.write(drafts)).entries()) {
      if (typeof result === "string") {
        throw new CommandError(`${batch[index]!.position}: ${result}. Nothing was stored`);
      }
    }
  }
}

/** Scans the keys as they were exported. */
export function keyScanOf(file: InputFile): FileScan {
  return async (visit) => {
    for await (const batch of batchesOf(file)) {
      for (const { draft } of batch) {
        const key = draft.key instanceof JsonPart ? draft.key.fallback : draft.key;
        if (!visit({ ...draft, key: key instanceof Uint8Array ? key : null, value: null })) return;
      }
    }
  };
}

/** Parses all lines, or those that contain `wanted`. */
async function* batchesOf({ options, context, make, maxLineBytes }: InputFile, wanted?: Uint8Array) {
  const source = openSource(options.file, context);
  try {
    const lines = await readLines(source, options, { maxBytes: maxLineBytes });
    let number = 0;
    while (await lines.fill()) {
      const batch: { readonly draft: Draft; readonly position: string }[] = [];
      for (let line = lines.next(); line !== undefined; line = lines.next()) {
        number++;
        if (!(line instanceof Uint8Array) || (wanted && indexOfBytes(line, wanted) < 0)) continue;
        try {
          const draft = make(line);
          if (draft !== null) batch.push({ draft, position: `${lines.unit} ${number}` });
        } catch (error) {
          // An invalid line is reported when the file is sent.
          if (!(error instanceof UsageError)) throw error;
        }
      }
      yield batch;
    }
  } finally {
    source.close();
  }
}
