/** @jsxImportSource preact */
/** Dialogs for all matches of a search: export them, or send them again. */

import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import type { Isolation } from "../../../../client/offsets.ts";
import { messageOf } from "../../../../core/errors.ts";
import { printExact } from "../../../../core/text/exact_json.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import { count, plural } from "../format.ts";
import { Note } from "../parts/basics.tsx";
import { FormDialog } from "../parts/dialog.tsx";
import { Choice } from "../parts/fields.tsx";
import { exportFormats } from "./export_text.ts";
import type { RecordSearch } from "./record_search.ts";
import { copyOf, sendRecords, TargetFields, useTarget } from "./send_again.tsx";
import { storedRecord } from "./stored_record.ts";

/** The maximum size of an export in characters. It is limited because the browser holds the export in memory. */
const MAX_EXPORT_LENGTH = 1_000_000_000;
/**
 * The maximum total length of the records in one request, in characters. A request with a single record may be longer.
 */
const REQUEST_LENGTH = 250_000;

/** Runs a search to its end, or until the dialog closes, and shows its progress. */
function useAllMatches(search: RecordSearch, isolation: Isolation) {
  const stop = useMemo(() => new AbortController(), []);
  useEffect(() => () => stop.abort(), []);
  const status = useSignal("");
  const forEach = async (
    take: (records: readonly RecordJson[], stop: AbortSignal) => void | Promise<void>,
  ) => {
    let matches = 0;
    for await (const { records, progress } of search.allMatches(isolation, stop.signal)) {
      await take(records, stop.signal);
      matches += records.length;
      status.value = `${plural(matches, "match", "matches")}; read ${count(progress.covered)} of ${
        count(progress.total)
      }`;
    }
  };
  return { forEach, status: <p class="quiet" role="status">{status.value}</p> };
}

/** Shows the conditions of the search that the dialog will run again. */
function Conditions({ search: { isEdited, conditions, topic } }: { search: RecordSearch }) {
  if (isEdited) return <Note tone="bad">The search form has changed. Cancel, and press Search first.</Note>;
  if (conditions.length === 0) return <p>The search has no filter: all records of {topic} match.</p>;
  return <pre>{conditions.map(([name, text]) => `${name}: ${text}`).join("\n")}</pre>;
}

export function ExportDialog(
  { search, columns, onClose }: { search: RecordSearch; columns: readonly string[]; onClose: () => void },
) {
  const ending = useSignal("jsonl");
  const { forEach, status } = useAllMatches(search, "read_uncommitted");
  const save = async () => {
    const name = `${search.topic}.${ending.value}`;
    const { mediaType, head, line } = exportFormats[ending.value]!;
    const parts = [new Blob([head(columns)])];
    let length = 0;
    await forEach((records) => {
      const text = records.map((record) => line(record, columns)).join("");
      if ((length += text.length) > MAX_EXPORT_LENGTH) {
        throw new Error("The export is larger than 1 GB; use sluice consume --filter.");
      }
      parts.push(new Blob([text]));
    });
    const href = URL.createObjectURL(new Blob(parts, { type: mediaType }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
  };
  return (
    <FormDialog
      title="Export all matches"
      action="Export"
      ready={!search.isEdited}
      onSubmit={save}
      onClose={onClose}
    >
      <Conditions search={search} />
      <Choice
        label="Format"
        value={ending}
        options={[["jsonl", "JSON lines"], ["csv", "CSV"]]}
        hint={ending.value === "csv"
          ? "Includes your columns. An apostrophe is added before text that looks like a spreadsheet formula."
          : "Keeps the exact bytes. You can import the file with sluice produce --format json."}
      />
      {status}
    </FormDialog>
  );
}

export function SendAllDialog({ search, onClose }: { search: RecordSearch; onClose: () => void }) {
  const target = useTarget("");
  const { forEach, status } = useAllMatches(search, "read_committed");
  const sent = useSignal<number | null>(null);
  const send = async () => {
    const to = { cluster: target.cluster.value, topic: target.topic.value };
    let stored = 0;
    await forEach(async (records, stop) => {
      const copies = records.map(storedRecord).map(copyOf);
      while (copies.length > 0 && !stop.aborted) {
        let length = 0;
        const beyond = copies.findIndex((one) => (length += printExact(one).length) > REQUEST_LENGTH);
        stored += await sendRecords(to, copies.splice(0, beyond < 0 ? copies.length : Math.max(1, beyond)));
      }
    }).catch((error) => {
      throw new Error(`Stopped after ${plural(stored, "record")}: ${messageOf(error)}`);
    });
    sent.value = stored;
    return "stay" as const;
  };
  return (
    <FormDialog
      title="Send all matches again"
      action="Send"
      ready={!search.isEdited && target.topic.value !== "" && sent.value === null}
      closing={sent.value === null ? "Cancel" : "Close"}
      onSubmit={send}
      onClose={onClose}
    >
      <Conditions search={search} />
      <p>
        Every match is sent with its key, value and headers, and a new timestamp. Aborted records are skipped,
        and each partition is read up to its first open transaction.
      </p>
      <TargetFields target={target} />
      {status}
      {sent.value !== null && <Note tone="good">Sent {plural(sent.value, "record")}.</Note>}
    </FormDialog>
  );
}
