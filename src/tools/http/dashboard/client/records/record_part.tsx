/** @jsxImportSource preact */
/** The key or the value of a record; with a schema, also the decoded form. */

import { visible } from "../../../../../common/core/text/visible.ts";
import { subjectSegment } from "../../../../registry/subjects.ts";
import { path } from "../api.ts";
import { Note } from "../parts/basics.tsx";
import { ValueView } from "../parts/json_view.tsx";
import { decodedOf, type StoredRecord, type UsedSchema } from "./stored_record.ts";
import { useResponse } from "../state/response.ts";

export const SCHEMA_TYPES: Readonly<Record<string, string>> = {
  AVRO: "Avro",
  JSON: "JSON Schema",
  PROTOBUF: "Protobuf",
};

export function RecordPart({ record, part }: { record: StoredRecord; part: "key" | "value" }) {
  const title = part === "key" ? "Key" : "Value";
  const decoded = decodedOf(record, part);
  const schema = record[`${part}Schema`];
  const problem = record[`${part}Problem`];
  const shown = (
    <div>
      <h3>{title}</h3>
      {problem !== undefined && <Note>{visible(problem)}</Note>}
      {decoded === undefined
        ? (
          <ValueView
            text={record[part]}
            base64={record[`${part}Base64`]}
            nameOfNull={part === "key" ? "null" : "tombstone"}
          />
        )
        : <ValueView text={decoded} base64={undefined} />}
    </div>
  );
  if (schema === undefined) return shown;
  return (
    <div class="grid">
      {shown}
      <SchemaView schema={schema} title={`Schema of the ${part}`} />
    </div>
  );
}

function SchemaView(
  { schema: { type, id, subject, version }, title }: { schema: UsedSchema; title: string },
) {
  const address = subject === undefined || version === undefined
    ? path("schemas", "ids", id)
    : `${path("subjects", subjectSegment(subject), "versions", version)}?deleted=true`;
  const { response, problem } = useResponse<{ readonly schema: string }>(address, { everyMs: Infinity });
  return (
    <div>
      <h3>{title}</h3>
      <p class="quiet small">
        <span class="mono">{visible(subject ?? "")}</span>
        {version !== undefined && `, version ${version}`} · {SCHEMA_TYPES[type] ?? type} · id {id}
      </p>
      {problem && <p class="quiet">{problem}</p>}
      {response && <ValueView text={response.schema} base64={undefined} />}
    </div>
  );
}
