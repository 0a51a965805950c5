/** @jsxImportSource preact */
/** Sends a stored record again, edited or not, to any topic of any cluster. */

import { type Signal, useSignal } from "@preact/signals";
import type { OutputOf } from "../../../../admin/operation.ts";
import type { listTopics } from "../../../../admin/topics/describe.ts";
import { path, request } from "../api.ts";
import { Note } from "../parts/basics.tsx";
import { FormDialog } from "../parts/dialog.tsx";
import { Choice, TextArea } from "../parts/fields.tsx";
import { HeaderFields, jsonOf } from "../screens/topics/produce.tsx";
import { useAnswer } from "../state/answer.ts";
import { session } from "../state/live.ts";
import { decodedOf, type Header, type StoredRecord } from "./stored_record.ts";

interface Target {
  /** The URL path of the target cluster, relative to this page. Empty if the target is the current cluster. */
  readonly cluster: Signal<string>;
  readonly topic: Signal<string>;
}

export function useTarget(topic: string): Target {
  return { cluster: useSignal(""), topic: useSignal(topic) };
}

export function TargetFields({ target: { cluster, topic } }: { target: Target }) {
  const { answer, problem } = useAnswer<OutputOf<typeof listTopics>>(`/${cluster.value}topics`);
  const names = answer?.topics.map(({ name }) => name);
  if (names !== undefined && topic.value !== "" && !names.includes(topic.value)) topic.value = "";
  const { cluster: own, clusters = [] } = session.value.remote ?? {};
  return (
    <>
      {clusters.length > 1 && (
        <Choice
          label="To cluster"
          value={cluster}
          options={clusters.map(({ name, href }) => [name === own ? "" : href, name] as const)}
          hint={cluster.value === ""
            ? undefined
            : "Schema ids are copied unchanged; they must exist in the registry of the target cluster."}
        />
      )}
      <Choice
        label="To topic"
        value={topic}
        options={[["", "choose one"], ...(names ?? [topic.value]).map((name) => [name, name] as const)]}
      />
      {problem !== null && <Note tone="bad">{problem}</Note>}
    </>
  );
}

/** Returns the stored key, value and headers of a record, in the format of a REST produce request. */
export function copyOf({ key, keyBase64, value, valueBase64, headers }: StoredRecord) {
  return { key, keyBase64, value, valueBase64, headers };
}

/** Produces records through the REST API, and resolves with their number. Throws if any record is rejected. */
export async function sendRecords(
  to: { cluster: string; topic: string },
  records: readonly object[],
): Promise<number> {
  const address = `/${to.cluster}${path("topics", to.topic, "produce").slice(1)}`;
  const answer = await request<{ records: readonly { problem?: { detail: string } }[] }>("POST", address, {
    records,
  });
  const refused = answer.records.filter(({ problem }) => problem !== undefined);
  if (refused.length === 0) return records.length;
  throw new Error(
    `${refused.length} of ${records.length} records were refused: ${refused[0]!.problem!.detail}`,
  );
}

/**
 * Holds the editing state of a record's key or value. If the key or value has a schema, the user edits the decoded
 * JSON. Otherwise the user edits the stored text or base64.
 */
function usePart(record: StoredRecord, part: "key" | "value") {
  const schema = record[`${part}Schema`];
  const base64 = record[`${part}Base64`];
  const original = (schema && decodedOf(record, part)) ?? base64 ?? record[part] ?? "";
  const text = useSignal(original);
  const isEdited = text.value !== original;
  return {
    text,
    hint: schema ? `JSON, written with schema ${schema.id}` : base64 === undefined ? undefined : "Base64",
    /**
     * The name of the schema id header that must be dropped from the record, or null. The header is outdated when the
     * user has edited a key or value that has a schema.
     */
    staleHeader: isEdited && schema ? `__${part}_schema_id` : null,
    changes() {
      if (!isEdited) return {};
      if (!schema) return { [base64 === undefined ? part : `${part}Base64`]: text.value };
      return {
        [part]: jsonOf(text.value),
        [`${part}Base64`]: undefined,
        [`${part}Schema`]: { id: schema.id },
      };
    },
  };
}

export function SendAgainDialog({ record, onClose }: { record: StoredRecord; onClose: () => void }) {
  const target = useTarget(record.topic);
  const [key, value] = [usePart(record, "key"), usePart(record, "value")];
  const headers = useSignal<readonly Header[]>(record.headers);
  const sentTo = useSignal<string | null>(null);
  const send = async () => {
    const kept = headers.value.filter((one) => one.key !== key.staleHeader && one.key !== value.staleHeader);
    const to = { cluster: target.cluster.value, topic: target.topic.value };
    await sendRecords(to, [{ ...copyOf(record), ...key.changes(), ...value.changes(), headers: kept }]);
    sentTo.value = to.topic;
    return "stay" as const;
  };
  return (
    <FormDialog
      title="Send this record again"
      action="Send"
      ready={target.topic.value !== ""}
      closing={sentTo.value === null ? "Cancel" : "Close"}
      onSubmit={send}
      onClose={onClose}
    >
      <TargetFields target={target} />
      <TextArea
        label="Key"
        value={key.text}
        hint={key.hint}
        class="short"
        placeholder={record.key === null ? "null" : ""}
      />
      <TextArea
        label="Value"
        value={value.text}
        hint={value.hint}
        placeholder={record.value === null ? "null" : ""}
      />
      <HeaderFields headers={headers} />
      {sentTo.value !== null && <Note tone="good">Sent to {sentTo.value}.</Note>}
    </FormDialog>
  );
}
