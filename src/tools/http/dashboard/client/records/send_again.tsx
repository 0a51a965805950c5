/** @jsxImportSource preact */
/**
 * The dialog that produces a stored record again, edited or not, to a topic of any cluster that this dashboard serves.
 * The original is unchanged. The dialog for all matches of a search shares `useTarget`.
 */

import { useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../admin/operation.ts";
import type { listTopics } from "../../../../admin/topics/describe.ts";
import { visible } from "../../../../../common/core/text/visible.ts";
import { SCHEMA_HEADERS, TYPE_HEADERS } from "../../../../../common/schemas/wire_format.ts";
import { path, request, write } from "../api.ts";
import { Note } from "../parts/basics.tsx";
import { FormDialog } from "../parts/dialog.tsx";
import { Check, Choice, TextArea } from "../parts/fields.tsx";
import { HeaderFields, jsonOf } from "../screens/topics/produce.tsx";
import { useResponse } from "../state/response.ts";
import { session } from "../state/session.ts";
import { decodedOf, type Header, type StoredRecord } from "./stored_record.ts";
import { topicShapes } from "../state/view.ts";
import { withLineEnds } from "./line_ends.ts";
import { type BinaryType, plainBytes } from "./plain_bytes.ts";
import type { Failure } from "./bulk_send.ts";

const UUID_TEXT_LENGTH = 36;

/**
 * The form that chooses where copies of records of `source` go. By default a copy names its original, and the server
 * decides whether its partition fits the target.
 */
export function useTarget(source: string, { first = "", isKeyEdited = false } = {}) {
  /** `cluster` is the path of the target cluster, relative to this page; empty for the current cluster. */
  const cluster = useSignal("");
  const topic = useSignal(first);
  const partitionChoice = useSignal("");
  const { response, problem } = useResponse<OutputOf<typeof listTopics>>(`/${cluster.value}topics`, {
    everyMs: Infinity,
  });
  const names = response?.topics.map(({ name }) => name);
  if (names !== undefined && topic.value !== "" && !names.includes(topic.value)) topic.value = "";
  const { cluster: own, clusters = [] } = session.value.remote ?? {};
  const sourcePartitionCount = topicShapes.value.find(({ name }) => name === source)?.partitions.length ??
    Infinity;
  const isSource = cluster.value === "" && topic.value === source;
  const listed = response?.topics.find(({ name }) => name === topic.value);
  const targetPartitionCount = isSource ? sourcePartitionCount : listed?.partitions ?? 0;
  if (partitionChoice.value === "same" && targetPartitionCount < sourcePartitionCount) {
    partitionChoice.value = "";
  }
  const partitionFieldsOf = (
    { partition, offset, keyHash }: Pick<StoredRecord, "partition" | "offset" | "keyHash">,
  ) => {
    if (partitionChoice.value !== "") return partitionChoice.value === "same" ? { partition } : {};
    if (keyHash !== undefined) return { partition, keyHash };
    // Another cluster knows neither the source nor its number of partitions.
    if (cluster.value !== "") {
      return targetPartitionCount === sourcePartitionCount && !isKeyEdited ? { partition, offset } : {};
    }
    return {
      topic: source,
      offset,
      ...targetPartitionCount === sourcePartitionCount && !isKeyEdited && { partition },
    };
  };
  /** The first warning of each target, by its address. */
  const warnings = useSignal<Readonly<Record<string, string>>>({});
  const fields = (
    <>
      {clusters.length > 1 && (
        <Choice
          label="To cluster"
          value={cluster}
          options={clusters.map(({ name, href }) => [name === own ? "" : href, name] as const)}
          hint={cluster.value === "" ? undefined : "Schema ids are copied unchanged."}
        />
      )}
      <Choice label="To topic" value={topic} options={[["", "choose one"], ...names ?? [topic.value]]} />
      <Choice
        label="To partition"
        value={partitionChoice}
        options={[
          ["", "chosen by key"],
          ...targetPartitionCount >= sourcePartitionCount ? [["same", "same as the original"] as const] : [],
          ["key", "as for a new record"],
        ]}
      />
      {problem !== null && <Note tone="bad">{problem}</Note>}
    </>
  );
  const address = `/${cluster.value}${path("topics", topic.value, "produce").slice(1)}`;
  /** Stores copies of records, with the fields in `edits` replaced, if the target still has the id `topicId`. */
  const send = async (records: readonly StoredRecord[], topicId: string, edits: object = {}) => {
    const copies = records.map(({ key, keyBase64, value, valueBase64, headers, ...rest }) => ({
      key,
      keyBase64,
      value,
      valueBase64,
      headers,
      // With these, another cluster tells whether a schema id means the same there.
      ...cluster.value && {
        decodedKey: rest.keySchema && jsonOf(rest.decodedKey!),
        decodedValue: rest.valueSchema && jsonOf(rest.decodedValue!),
      },
      ...partitionFieldsOf(rest),
      ...edits,
    }));
    type Outcome = {
      readonly partition?: number;
      readonly offset?: number;
      readonly problem?: Failure;
      readonly warning?: string;
    };
    const response = await write<{ records: readonly Outcome[] }>("POST", `${address}?topicId=${topicId}`, {
      records: copies,
    });
    for (const { warning } of response.records) {
      if (warning) warnings.value = { [address]: warning, ...warnings.value };
    }
    return response.records;
  };
  /** Fetches the current topic id of the target, which changes if the topic is recreated. */
  const currentId = async () => {
    const { topics } = await request<OutputOf<typeof listTopics>>("GET", `/${cluster.value}topics`);
    const found = topics.find(({ name }) => name === topic.value);
    if (found === undefined) throw new Error(`The topic ${topic.value} no longer exists.`);
    return found.topicId;
  };
  const warning = warnings.value[address];
  const note = warning && <Note tone="warn">Warning: {visible(warning)}.</Note>;
  return { topic: topic.value, topicId: listed?.topicId, currentId, address, fields, warnings, note, send };
}

/** The type that the page shows a key or value as; null if it shows the stored text or base64. */
function binaryTypeOf(record: StoredRecord, part: "key" | "value"): BinaryType | null {
  const type = record[`${part}As`];
  if (type === undefined || type === "string" || record[`${part}Schema`]) return null;
  if (decodedOf(record, part) === undefined && record[part] !== null) return null;
  return type === "uuid" && record[part]?.length === UUID_TEXT_LENGTH ? null : type as BinaryType;
}

/**
 * Holds the editing state of a record's key or value. The user edits what the page shows: the JSON of a schema, a plain
 * type such as a long, or else the stored text or base64.
 */
function usePart(record: StoredRecord, part: "key" | "value") {
  const schema = record[`${part}Schema`];
  const base64 = record[`${part}Base64`];
  const problem = record[`${part}Problem`];
  const type = binaryTypeOf(record, part);
  const decoded = decodedOf(record, part);
  const original = (schema ? decoded : type && decoded?.replaceAll('"', "")) ?? base64 ?? record[part] ?? "";
  const text = useSignal(original);
  const edited = withLineEnds(text.value, original);
  const isEdited = edited !== original;
  return {
    text,
    isEdited,
    hint: schema
      ? `JSON, written with schema ${schema.id}${
        schema.message === undefined ? "" : ` as ${visible(schema.message)}`
      }`
      : type !== null
      ? `Written as ${type}`
      : base64 !== undefined
      ? "Base64"
      : record[`${part}As`] && "Written as text",
    note: isEdited && schema && problem !== undefined && (
      <Note tone="warn">
        An edited {part} keeps only what this JSON shows. The original has a warning: {visible(problem)}
      </Note>
    ),
    changes() {
      if (!isEdited) return {};
      if (part === "key" && edited === "") return { key: null, keyBase64: undefined, decodedKey: undefined };
      if (type !== null) return { [part]: undefined, [`${part}Base64`]: plainBytes(type, edited).toBase64() };
      if (!schema) return { [base64 === undefined ? part : `${part}Base64`]: edited };
      // The original bytes stay in the request, so that the server can tell whether the JSON has changed.
      return {
        [part === "key" ? "decodedKey" : "decodedValue"]: jsonOf(text.value),
        [`${part}Schema`]: { id: schema.id, message: schema.message, required: true, exact: true },
      };
    },
  };
}

export function SendAgainDialog({ record, onSent }: { record: StoredRecord; onSent: () => void }) {
  const key = usePart(record, "key");
  const value = usePart(record, "value");
  const target = useTarget(record.topic, { first: record.topic, isKeyEdited: key.isEdited });
  const headers = useSignal<readonly Header[]>(record.headers);
  const wasTombstone = record.value === null;
  const isTombstone = useSignal(wasTombstone);
  const commits = useSignal(false);
  const sentTo = useSignal<string | null>(null);
  // The same entries are not sent twice, so that a repeated Enter stores one copy.
  const entries = JSON.stringify([target.address, key.text, value.text, headers, isTombstone]);
  const sentEntries = useSignal("");
  const send = async () => {
    const sendsNull = isTombstone.value && !(wasTombstone && value.isEdited);
    const staleHeaders: string[] = [
      ...key.isEdited ? [TYPE_HEADERS.key] : [],
      ...value.isEdited || sendsNull ? [TYPE_HEADERS.value] : [],
      ...sendsNull && !wasTombstone ? [SCHEMA_HEADERS.value] : [],
    ];
    target.warnings.value = {};
    sentTo.value = null;
    const [stored] = await target.send([record], target.topicId!, {
      ...key.changes(),
      ...sendsNull
        ? { value: null, valueBase64: undefined, decodedValue: undefined }
        : { ...wasTombstone && { value: "" }, ...value.changes() },
      headers: headers.value.filter((one) => !staleHeaders.includes(one.key)),
      // The user has confirmed that the copy is committed.
      ...record.transaction === "aborted" && { transaction: undefined },
    });
    sentTo.value = `${target.topic}. It is in partition ${stored!.partition} at offset ${stored!.offset}`;
    sentEntries.value = entries;
    onSent();
    return "stay" as const;
  };
  return (
    <FormDialog
      title="Send this record again"
      action="Send"
      sendsRecords
      ready={target.topicId !== undefined && entries !== sentEntries.value &&
        (record.transaction === undefined || commits.value)}
      closing={sentTo.value === null ? "Cancel" : "Close"}
      onSubmit={send}
    >
      {record.transaction !== undefined && (
        <>
          <Note tone="warn">
            This record is{" "}
            {record.transaction}, so consumers with read_committed have not seen it. They will see a copy.
          </Note>
          <Check label="Send a committed copy anyway" value={commits} />
        </>
      )}
      {target.fields}
      <TextArea
        label="Key"
        value={key.text}
        hint={key.hint}
        class="short"
        placeholder={record.key === "" ? "" : "null"}
      />
      {key.note}
      {(wasTombstone || !isTombstone.value) && (
        <TextArea
          label="Value"
          value={value.text}
          hint={value.hint}
          placeholder={isTombstone.value ? "tombstone" : ""}
        />
      )}
      {!isTombstone.value && value.note}
      {!(wasTombstone && value.isEdited) && <Check label="Send as a tombstone" value={isTombstone} />}
      <HeaderFields headers={headers} />
      {sentTo.value !== null && <Note tone="good">Sent to {sentTo.value}.</Note>}
      {target.note}
    </FormDialog>
  );
}
