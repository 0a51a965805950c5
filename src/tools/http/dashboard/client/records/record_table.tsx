/** @jsxImportSource preact */
/** A table of records; a row expands to show the whole record. */

import { useSignal } from "@preact/signals";
import { Fragment } from "preact";
import { useMemo } from "preact/hooks";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { count, plural, timestamp } from "../format.ts";
import { hrefOf } from "../state/route.ts";
import { Chip, Note } from "../parts/basics.tsx";
import { CopyButton } from "../parts/copy_button.tsx";
import { DialogButton } from "../parts/dialog.tsx";
import { HeadCell, Table } from "../parts/table.tsx";
import { columnsIn, fieldOf } from "./columns.ts";
import { decodedOf, jsonLineOf, type StoredRecord, textOf } from "./stored_record.ts";
import { SendAgainDialog } from "./send_again.tsx";
import type { RecordSearch } from "./record_search.ts";
import { RecordPart } from "./record_part.tsx";

const PREVIEW = 160;

const transactionNotes = {
  aborted: "The transaction of this record was aborted. Consumers with read_committed skip the record.",
  pending:
    "This record is in or after an open transaction. Consumers with read_committed cannot read it yet.",
};

/** Null differs from the text "null" in its style, and for a value in its name too. */
export function preview(text: string | null, nameOfNull = "null") {
  if (text === null) return <i class="quiet">{nameOfNull}</i>;
  return visibleLines(text.slice(0, PREVIEW).replaceAll("\r\n", "\n"));
}

function headerValue({ value, valueBase64 }: StoredRecord["headers"][number]) {
  const text = valueBase64 === undefined ? value ?? null : `base64 ${valueBase64}`;
  return text === null ? preview(null) : visibleLines(text);
}

/**
 * Whether a click was meant for the row itself. False for a click on a button in the row, and for a click that selects
 * text.
 */
function isForRow(event: MouseEvent): boolean {
  const isMarking = getSelection()?.isCollapsed === false;
  return !isMarking && (event.target as Element).closest("button, a") === null;
}

/** Returns a link that opens the records screen at this record. */
export function recordHref(
  { topic, partition, offset, keyAs, valueAs, transaction }:
    & Pick<StoredRecord, "topic" | "partition" | "offset">
    & Partial<StoredRecord>,
): string {
  const view = {
    ...keyAs && { keyAs },
    ...valueAs && { valueAs },
    ...transaction && { isolation: "read_uncommitted" },
  };
  const query = { partition: String(partition), from: "offset", offset: String(offset), ...view };
  return hrefOf(["topics", topic, "records"], query);
}

interface TableProps {
  /** A comma-separated list of field paths to show as extra columns. */
  readonly columns: string;
  readonly search: RecordSearch;
}

function RecordRows({ record, columns, search }: TableProps & { record: StoredRecord }) {
  const { paths } = columnsIn(columns);
  const open = useSignal(false);
  const toggle = () => {
    open.value = !open.value;
    if (open.value) search.pause();
  };
  const { partition, offset, headers } = record;
  return (
    <>
      <tr class={`record ${open.value ? "open" : ""}`} onClick={(event) => isForRow(event) && toggle()}>
        <td>
          <button
            type="button"
            class="expand"
            aria-expanded={open.value}
            aria-label={`Record ${offset} of partition ${partition}`}
            onClick={toggle}
          >
            {open.value ? "▾" : "▸"}
          </button>
        </td>
        <td class="number partition">{partition}</td>
        <td class="number">{count(offset)}</td>
        <td class="time">{timestamp(record.timestamp)}</td>
        <td class="mono clip key">{preview(textOf(record, "key"))}</td>
        {paths.map((path) => (
          <td key={path} class="mono clip" data-field={path}>{preview(fieldOf(record, path))}</td>
        ))}
        <td class="mono clip value">
          {record.transaction && (
            <>
              <Chip tone="warn">{record.transaction}</Chip>
              {" "}
            </>
          )}
          {preview(textOf(record, "value"), "tombstone")}
        </td>
      </tr>
      {open.value && (
        <tr class="detail">
          <td colSpan={6 + paths.length}>
            <div class="stack">
              <p class="quiet small">
                Partition {partition}, offset {count(offset)}, {timestamp(record.timestamp)} ·{" "}
                <a href={recordHref(record)}>link to this record</a>
              </p>
              {record.transaction && <Note tone="warn">{transactionNotes[record.transaction]}</Note>}
              <div class="row">
                {(["value", "key"] as const).map((part) => {
                  const text = decodedOf(record, part) ?? record[`${part}Base64`] ?? record[part];
                  return text ? <CopyButton key={part} label={`Copy the ${part}`} text={() => text} /> : null;
                })}
                <CopyButton label="Copy the record" text={() => jsonLineOf(record)} />
                <DialogButton label="Send again" look="compact">
                  <SendAgainDialog record={record} onSent={search.refresh} />
                </DialogButton>
              </div>
              <RecordPart record={record} part="value" />
              <RecordPart record={record} part="key" />
              {headers.length > 0 && (
                <div>
                  <h3>Headers</h3>
                  <dl class="facts">
                    {headers.map((header, index) => (
                      <Fragment key={index}>
                        <dt class="mono">{visible(header.key)}</dt>
                        <dd class="mono">
                          {headerValue(header)}
                        </dd>
                      </Fragment>
                    ))}
                  </dl>
                </div>
              )}
            </div>
          </td>
        </tr>
      )}
      {record.skippedBefore !== undefined && (
        <tr class="detail">
          <td colSpan={6 + paths.length}>
            <Note tone="warn">{`${plural(record.skippedBefore, "record")} skipped here.`}</Note>
          </td>
        </tr>
      )}
    </>
  );
}

const heads = [
  { head: "Open", isHeadHidden: true },
  { head: "Partition", class: "number" },
  { head: "Offset", class: "number" },
  { head: "Time" },
  { head: "Key" },
];

/** Rows are only drawn again when their record or the columns change, so that long lists stay smooth. */
function CachedRows(props: TableProps & { record: StoredRecord }) {
  return useMemo(() => <RecordRows {...props} />, [props.record, props.columns]);
}

export function RecordTable({ records, ...table }: TableProps & { records: readonly StoredRecord[] }) {
  const fields = columnsIn(table.columns).paths.map((head) => ({ head }));
  return (
    <Table
      label="Records"
      class="records"
      heads={[...heads, ...fields, { head: "Value" }].map((one) => <HeadCell key={one.head} {...one} />)}
    >
      {records.map((one) => <CachedRows key={`${one.partition}/${one.offset}`} record={one} {...table} />)}
    </Table>
  );
}
