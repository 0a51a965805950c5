/** @jsxImportSource preact */
/** Records in rows; one opens to show everything of it. */

import { useSignal } from "@preact/signals";
import { visible, visibleLines } from "../../../../core/visible.ts";
import { count, timestamp } from "../format.ts";
import { hrefOf, route } from "../state/route.ts";
import { headsOf, Table } from "../parts/table.tsx";
import { decodedOf, type StoredRecord } from "../records/stored_record.ts";
import { RecordPart } from "./record_part.tsx";

const PREVIEW = 160;

/** How a key or value begins: as its schema shows it, or else as text or in base64. */
function preview(record: StoredRecord, part: "key" | "value"): string {
  const base64 = record[`${part}Base64`];
  const stored = base64 === undefined ? record[part] ?? "null" : `base64 ${base64}`;
  return visibleLines((decodedOf(record, part) ?? stored).slice(0, PREVIEW).replaceAll("\r\n", "\n"));
}

/** Whether a click was meant for the row: not for a button in it, and not to mark text that is to be copied. */
function isForRow(event: MouseEvent): boolean {
  const isMarking = getSelection()?.isCollapsed === false;
  return !isMarking && (event.target as Element).closest("button, a") === null;
}

/** A link that starts at a record. */
function linkTo({ partition, offset }: StoredRecord): string {
  const query = { partition: String(partition), from: "offset", offset: String(offset) };
  return hrefOf(route.value.path, query);
}

function RecordRows({ record }: { record: StoredRecord }) {
  const open = useSignal(false);
  const toggle = () => open.value = !open.value;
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
        <td class="mono clip key">{preview(record, "key")}</td>
        <td class="mono clip value">{preview(record, "value")}</td>
      </tr>
      {open.value && (
        <tr class="detail">
          <td colSpan={6}>
            <div class="stack">
              <p class="quiet small">
                Partition {partition}, offset {count(offset)}, {timestamp(record.timestamp)} ·{" "}
                <a href={linkTo(record)}>link to this record</a>
              </p>
              <RecordPart record={record} part="value" />
              <RecordPart record={record} part="key" />
              {headers.length > 0 && (
                <div>
                  <h3>Headers</h3>
                  <dl class="facts">
                    {headers.map((header, index) => (
                      <>
                        <dt key={`${index}-name`} class="mono">{visible(header.key)}</dt>
                        <dd key={`${index}-value`} class="mono">
                          {visibleLines(header.value ?? header.valueBase64 ?? "null")}
                        </dd>
                      </>
                    ))}
                  </dl>
                </div>
              )}
            </div>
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
  { head: "Value" },
];

export function RecordTable({ records }: { records: readonly StoredRecord[] }) {
  return (
    <Table
      label="Records"
      class="records"
      heads={headsOf(heads)}
    >
      {records.map((record) => <RecordRows key={`${record.partition}/${record.offset}`} record={record} />)}
    </Table>
  );
}
