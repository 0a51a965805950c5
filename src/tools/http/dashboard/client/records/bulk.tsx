/** @jsxImportSource preact */
/**
 * Dialogs for all matches of a search: count them, export them to a file, or produce them again to a chosen topic. All run the
 * record search again to its end. A send reads only committed records, whatever the search shows.
 */

import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { messageOf } from "../../../../../common/core/errors.ts";
import { firstOf } from "../../../../../common/core/text/amounts.ts";
import { printExact } from "../../../../../common/core/text/exact_json.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";
import { count, plural } from "../format.ts";
import { Note, textTools } from "../parts/basics.tsx";
import { announce, FormDialog } from "../parts/dialog.tsx";
import { Check, Choice } from "../parts/fields.tsx";
import type { Columns } from "./columns.ts";
import { MISSED, type RecordSearch } from "./record_search.ts";
import { useTarget } from "./send_again.tsx";
import { storedRecord } from "./stored_record.ts";
import { BulkSend, CountedMatches, type Store } from "./bulk_send.ts";
import { ApiError } from "../api.ts";
import {
  addUnreadable,
  type UnreadableRecords,
  unreadableText,
} from "../../../../admin/records/unreadable.ts";

/** The maximum size of an export in characters. It is limited because the browser holds the export in memory. */
const MAX_EXPORT_LENGTH = 1_000_000_000;
const MAX_NAMED = 10;
const COMMITTED = { isolation: "read_committed" };

/** Runs a search to its end, or until the dialog closes, and shows its progress. */
function useAllMatches(search: RecordSearch, overrides = {}) {
  const stop = useMemo(() => new AbortController(), []);
  useEffect(() => () => stop.abort(), []);
  const status = useSignal("");
  const unreadable = useSignal<UnreadableRecords | undefined>(undefined);
  const hasMissed = useSignal(false);
  const forEach = async (
    take: (records: readonly RecordJson[]) => void,
  ) => {
    let matches = 0;
    for await (const { records, progress } of search.allMatches(stop.signal, overrides)) {
      take(records);
      unreadable.value = progress.unreadable;
      hasMissed.value = progress.hasMissed;
      matches += records.length;
      status.value = `${plural(matches, "match", "matches")}; read ${count(progress.covered)} of ${
        count(progress.total)
      }`;
    }
    return matches;
  };
  const shown = (
    <>
      <p class="quiet" role="status">{status.value}</p>
      {unreadable.value && <Note tone="warn">{`Left out: ${unreadableText(unreadable.value)}`}</Note>}
      {hasMissed.value && <Note tone="warn">{MISSED}</Note>}
    </>
  );
  const isPartial = () => hasMissed.value || unreadable.value !== undefined;
  return { forEach, stop: stop.signal, isPartial, status: shown };
}

/** Shows the conditions of the search that the dialog will run again. */
function Conditions({ search: { isEdited, conditions, topic } }: { search: RecordSearch }) {
  if (isEdited) return <Note tone="bad">The search form has changed. Cancel, and press Search first.</Note>;
  const lines = Object.entries(conditions).map(([name, text]) => `${name}: ${text}`).join("\n");
  return lines === "" ? <p>The search has no filter: all records of {topic} match.</p> : <pre>{lines}</pre>;
}

export function ExportDialog(
  { search, columns: { paths, problems } }: { search: RecordSearch; columns: Columns },
) {
  const extension = useSignal("jsonl");
  const { forEach, status, isPartial } = useAllMatches(search);
  const isCsv = extension.value === "csv";
  const refusals = isCsv ? problems : [];
  const undecoded = useSignal<UnreadableRecords | undefined>(undefined);
  const save = async () => {
    undecoded.value = undefined;
    const name = `${search.topic}.${extension.value}`;
    const { exportFormats, undecodedIn } = textTools()!;
    const { mediaType, head, line } = exportFormats[extension.value]!;
    const parts = [new Blob([head(paths)])];
    let length = 0;
    const exported = await forEach((records) => {
      const text = records.map((record) => line(record, paths)).join("");
      if ((length += text.length) > MAX_EXPORT_LENGTH) {
        throw new Error("The export is larger than 1 GB; use sluice consume --filter.");
      }
      parts.push(new Blob([text]));
      // A line of JSON names the problem of its record itself.
      if (isCsv) undecoded.value = records.map(undecodedIn).reduce(addUnreadable, undecoded.value);
    });
    const href = URL.createObjectURL(new Blob(parts, { type: mediaType }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    announce(`Exported ${plural(exported, "record")} to ${name}.`);
    // The dialog stays to say what the file lacks.
    return isPartial() || undecoded.value ? "stay" as const : undefined;
  };
  return (
    <FormDialog
      isStoppable
      title="Export all matches"
      action="Export"
      ready={textTools() !== null && !search.isEdited && refusals.length === 0}
      onSubmit={save}
    >
      <Conditions search={search} />
      <Choice
        label="Format"
        value={extension}
        options={[["jsonl", "JSON lines"], ["csv", "CSV"]]}
        hint={isCsv
          ? "Includes your columns. An apostrophe is added before text that looks like a spreadsheet formula."
          : "Keeps the exact bytes. You can import the file with sluice produce --format json."}
      />
      {refusals.map((text) => <Note key={text} tone="bad">{text}</Note>)}
      {status}
      {undecoded.value && <Note tone="warn">{undecodedText(undecoded.value)}</Note>}
    </FormDialog>
  );
}

function undecodedText({ count, partition, offset, problem }: UnreadableRecords): string {
  return `${
    plural(count, "record")
  } could not be decoded, so the file has the stored bytes without their fields; ` +
    `the first is at offset ${offset} of partition ${partition}: ${problem}`;
}

/** Runs the search to its end, to give the total of its matches. */
export function CountDialog({ search }: { search: RecordSearch }) {
  const { forEach, status } = useAllMatches(search);
  const total = useSignal<number | null>(null);
  const run = async () => {
    total.value = null;
    total.value = await forEach(() => {});
    return "stay" as const;
  };
  return (
    <FormDialog
      isStoppable
      title="Count all matches"
      action="Count"
      closing="Close"
      ready={!search.isEdited}
      onSubmit={run}
    >
      <Conditions search={search} />
      {status}
      {total.value !== null && (
        <Note tone="good">{`The total is ${plural(total.value, "match", "matches")}.`}</Note>
      )}
    </FormDialog>
  );
}

/** The sends that have not finished, by search and target. A dialog that is opened again continues them. */
const unfinished = new Map<string, BulkSend>();

/** Counts the committed matches when the dialog opens. */
function useCountedMatches(search: RecordSearch) {
  const { forEach, stop, status } = useAllMatches(search, COMMITTED);
  const counted = useSignal<CountedMatches | null>(null);
  const problem = useSignal<string | null>(null);
  useEffect(() => {
    if (search.isEdited) return;
    const matches = new CountedMatches();
    forEach((records) => records.forEach((one) => matches.add(storedRecord(one))))
      .then(() => counted.value = matches, (error) => problem.value = messageOf(error));
  }, []);
  const shown = <>{status}{problem.value !== null && <Note tone="bad">{problem.value}</Note>}</>;
  return { matches: counted.value, stop, status: shown };
}

export function SendAllDialog({ search }: { search: RecordSearch }) {
  const target = useTarget(search.topic);
  const { matches, stop, status } = useCountedMatches(search);
  const repeatsUnknown = useSignal(false);
  /** Counts the steps of the send, so that each one draws the dialog again. */
  const steps = useSignal(0);
  const isBusy = useSignal(false);
  const finished = useMemo(() => new Map<string, BulkSend>(), []);
  const key = printExact([search.topic, search.topicId, search.conditions, target.address]);
  const bulk = finished.get(key) ?? unfinished.get(key);
  /** Throws, and discards the progress of the send, if the target topic was deleted and recreated. */
  const checkTargetUnchanged = async (sending: BulkSend) => {
    if (await target.currentId() === sending.targetId) return;
    unfinished.delete(key);
    finished.delete(key);
    steps.value++;
    throw new Error(
      `The topic ${target.topic} was deleted and created again, so the copies from before that are gone. ` +
        "Send begins again with the first match.",
    );
  };
  const pass = async (sending: BulkSend) => {
    const store: Store = async (records) => {
      if (stop.aborted) throw new ApiError("Cancelled.", 499);
      return (await target.send(records, sending.targetId)).map(({ problem }) => problem ?? null);
    };
    unfinished.set(key, sending);
    sending.beginPass();
    for await (const { records, progress } of search.allMatches(stop, COMMITTED)) {
      const goesOn = await sending.send(records.map(storedRecord), store, {
        repeatsUnknown: repeatsUnknown.value,
      });
      steps.value++;
      if (!goesOn) break;
      if (progress.isDone && progress.unreadable === undefined) sending.endPass();
    }
    if (sending.sent + sending.gone >= sending.matches.count && unfinished.delete(key)) {
      finished.set(key, sending);
    }
  };
  const send = async () => {
    isBusy.value = true;
    try {
      if (bulk) await checkTargetUnchanged(bulk);
      const sending = bulk ?? new BulkSend(matches!, await target.currentId());
      await pass(sending);
      await checkTargetUnchanged(sending);
    } finally {
      isBusy.value = repeatsUnknown.value = false;
      if (target.topic === search.topic) search.refresh();
    }
    return "stay" as const;
  };
  const sendableCount = bulk
    ? bulk.left + bulk.refused.size + (repeatsUnknown.value ? bulk.repeatable : 0)
    : matches?.count ?? 0;
  return (
    <FormDialog
      sendsRecords
      isStoppable
      title="Send all matches again"
      action="Send"
      ready={!search.isEdited && target.topic !== "" && sendableCount > 0}
      closing={bulk === undefined ? "Cancel" : "Close"}
      onSubmit={send}
    >
      <Conditions search={search} />
      <p>
        Every match is sent with its key, value and headers, and a new timestamp. Aborted records are skipped,
        and each partition is read up to its first open transaction.
      </p>
      {target.fields}
      {status}
      {(bulk ?? matches) && !finished.has(key) && (
        <p role="status" data-step={steps.value}>
          <b>{plural(sendableCount, "record")} to send.</b>
        </p>
      )}
      {bulk && !isBusy.value && <BulkResult bulk={bulk} />}
      {target.note}
      {bulk && bulk.repeatable > 0 && (
        <Check
          label="Also send unconfirmed records, which may create duplicates"
          value={repeatsUnknown}
        />
      )}
    </FormDialog>
  );
}

function BulkResult({ bulk: { sent, gone, refused, unknown, left, problem } }: { bulk: BulkSend }) {
  const [first] = unknown;
  const rest = [
    refused.size > 0 &&
    `${count(refused.size)} refused, at partition/offset ${firstOf([...refused], MAX_NAMED)}`,
    unknown.size > 0 && `${count(unknown.size)} may be stored, from partition/offset ${first} on`,
    left > 0 && `${count(left)} not sent`,
  ].filter(Boolean);
  const done = `Sent ${plural(sent, "record")}${
    gone > 0 ? `; ${count(gone)} deleted before they could be sent` : ""
  }`;
  if (rest.length === 0) return <Note tone={gone > 0 ? "warn" : "good"}>{done}.</Note>;
  return (
    <Note tone="bad">
      {`${done}; ${rest.join("; ")}. ${problem ?? ""} Send continues with the rest.`}
      {sent > 0 && refused.size + unknown.size > 0 &&
        " It may then store an older record of a key after a newer one."}
    </Note>
  );
}
