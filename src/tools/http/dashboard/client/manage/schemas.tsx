/** @jsxImportSource preact */
/**
 * The dashboard's screens for the schema registry: subjects, their versions and differences, compatibility, and new
 * versions.
 */

import { useSignal } from "@preact/signals";
import { diffLines } from "diff";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { subjectBehind, subjectSegment } from "../../../../registry/subjects.ts";
import { path } from "../api.ts";
import { Empty, Loaded, Note, PageHead, Panel } from "../parts/basics.tsx";
import { ChangeDialog, DialogButton } from "../parts/dialog.tsx";
import { Choice, TextArea, TextField } from "../parts/fields.tsx";
import { ValueView } from "../parts/json_view.tsx";
import { ColumnTable } from "../parts/table.tsx";
import { isJson, prettyJson } from "../records/json_text.ts";
import { SCHEMA_TYPES } from "../records/record_part.tsx";
import { useResponse } from "../state/response.ts";
import { goTo, hrefOf, useAddress } from "../state/route.ts";

/** The time limit for computing the diff of two schema versions, in milliseconds. */
const DIFF_MS = 2_000;
const LEVELS = ["BACKWARD", "FORWARD", "FULL"].flatMap((level) => [level, `${level}_TRANSITIVE`]).concat(
  "NONE",
);

/** A schema version, as Confluent's Schema Registry API returns it. */
interface Version {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** The schema type; omitted for Avro, which is the default. */
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: readonly {
    readonly name: string;
    readonly subject: string;
    readonly version: number;
  }[];
}

const typeOf = ({ schemaType = "AVRO" }: Version) => SCHEMA_TYPES[schemaType] ?? schemaType;

/** Formats a JSON schema over several lines, because registries store it as one line. */
function linesOf({ schema }: Version): string {
  return `${(isJson(schema) ? prettyJson(schema).map(({ text }) => text).join("") : schema).trimEnd()}\n`;
}

/**
 * The dialog that registers a schema. If `latest` (the newest version of a subject) is given, the schema becomes the
 * next version and keeps the same references. Otherwise it starts a new subject.
 */
function RegisterDialog(
  { latest, onDone, onClose }: { latest?: Version; onDone: (subject: string) => void; onClose: () => void },
) {
  const subject = useSignal(latest?.subject ?? "");
  const schemaType = useSignal(latest?.schemaType ?? "AVRO");
  const schema = useSignal(latest === undefined ? "" : linesOf(latest));

  const body = { schema: schema.value, schemaType: schemaType.value, references: latest?.references ?? [] };
  const address = path("subjects", subjectSegment(subject.value), "versions");
  return (
    <ChangeDialog
      title="Register a schema"
      action="Register"
      change={subject.value !== "" && schema.value !== "" ? { method: "POST", address, body } : null}
      showsPlan
      onDone={() => onDone(subject.value)}
      onClose={onClose}
    >
      <TextField
        label="Subject"
        value={subject}
        disabled={latest !== undefined}
        hint="TOPIC-value or TOPIC-key"
      />
      <Choice label="Type" value={schemaType} options={Object.entries(SCHEMA_TYPES)} />
      <TextArea label="Schema" value={schema} placeholder="" class="tall" />
    </ChangeDialog>
  );
}

export function Schemas() {
  const subjects = useResponse<readonly Version[]>("/schemas?latestOnly=true&subjectPrefix=:*:");
  const find = useAddress("find");
  return (
    <>
      <PageHead title="Schemas" lead="The subjects of the schema registry, each with its latest version.">
        <DialogButton label="Register a schema" look="main-action">
          {(close) => <RegisterDialog onDone={(subject) => goTo(["schemas", subject])} onClose={close} />}
        </DialogButton>
      </PageHead>
      <div class="stack">
        <TextField label="Find" type="search" value={find} placeholder="part of a subject" />
        <Loaded of={subjects}>
          {(all) => {
            const rows = all.filter(({ subject }) => subject.toLowerCase().includes(find.value.toLowerCase()))
              .sort((a, b) => a.subject < b.subject ? -1 : 1);
            return (
              <Panel flush>
                {rows.length === 0 ? <Empty title="No subjects" /> : (
                  <ColumnTable
                    label="Subjects"
                    rows={rows}
                    keyOf={({ subject }) => subject}
                    columns={[
                      {
                        head: "Subject",
                        class: "wrap",
                        cell: ({ subject }) => <a href={hrefOf(["schemas", subject])}>{visible(subject)}</a>,
                      },
                      { head: "Type", cell: typeOf },
                      { head: "Version", class: "number", cell: ({ version }) => version },
                      { head: "Id", class: "number", cell: ({ id }) => id },
                    ]}
                  />
                )}
              </Panel>
            );
          }}
        </Loaded>
      </div>
    </>
  );
}

function Difference({ before, after }: { before: Version; after: Version }) {
  const changes = diffLines(linesOf(before), linesOf(after), { timeout: DIFF_MS });
  if (changes === undefined) return <Note>The versions are too different to compare.</Note>;
  return (
    <pre class="difference">
      {changes.map(({ added, removed, value }, index) => {
        const text = visibleLines(value).replaceAll(/^(?=.|\n)/gm, added ? "+ " : removed ? "- " : "  ");
        return added ? <ins key={index}>{text}</ins> : removed ? <del key={index}>{text}</del> : text;
      })}
    </pre>
  );
}

function CompatibilityDialog(
  { subject, level, onDone, onClose }: {
    subject: string;
    level: string;
    onDone: () => void;
    onClose: () => void;
  },
) {
  const chosen = useSignal(level);
  const change = {
    method: "PUT",
    address: path("config", subjectSegment(subject)),
    body: { compatibility: chosen.value },
  } as const;
  return (
    <ChangeDialog
      title="Compatibility of new versions"
      action="Set"
      change={change}
      showsPlan
      onDone={onDone}
      onClose={onClose}
    >
      <Choice
        label="Level"
        value={chosen}
        options={LEVELS.map((one) => [one, one])}
        hint="BACKWARD: the new schema reads old data. FORWARD: the old schema reads new data."
      />
    </ChangeDialog>
  );
}

export function Subject({ subject }: { subject: string }) {
  const versions = useResponse<readonly number[]>(path("subjects", subjectSegment(subject), "versions"));
  const configOf = (name: string) => `${path("config", subjectSegment(name))}?defaultToGlobal=true`;
  const own = useResponse<{ readonly compatibilityLevel?: string; readonly alias?: string }>(
    configOf(subject),
  );
  const resolvedSubject = subjectBehind(subject, own.response);
  const aliasTargetConfig = useResponse<{ readonly compatibilityLevel?: string }>(
    resolvedSubject === subject ? null : configOf(resolvedSubject),
  );
  const config = resolvedSubject === subject ? own : aliasTargetConfig;
  const chosen = useAddress("version");
  const compared = useAddress("compare");
  const numbers = versions.response?.map(String) ?? [];
  const useVersion = (version: string | undefined) =>
    useResponse<Version>(version ? path("subjects", subjectSegment(subject), "versions", version) : null);
  const { response: latest } = useVersion(numbers.at(-1));
  const shown = useVersion(chosen.value || numbers.at(-1));
  const other = useVersion(compared.value);
  const level = config.response?.compatibilityLevel;
  const options = numbers.toReversed().map((one) => [one, one] as const);
  return (
    <>
      <PageHead
        title={subject}
        crumb={{ label: "Schemas", href: "#/schemas" }}
        lead={level &&
          `${
            resolvedSubject === subject ? "" : `An alias of ${visible(resolvedSubject)}. `
          }Compatibility: ${level}`}
      >
        {level && (
          <DialogButton label="Change compatibility">
            {(close) => (
              <CompatibilityDialog subject={subject} level={level} onDone={config.askAgain} onClose={close} />
            )}
          </DialogButton>
        )}
        {latest && (
          <DialogButton label="New version" look="main-action">
            {(close) => <RegisterDialog latest={latest} onDone={versions.askAgain} onClose={close} />}
          </DialogButton>
        )}
      </PageHead>
      <Loaded of={versions}>
        {() => (
          <div class="stack">
            <div class="row end">
              <Choice label="Version" value={chosen} options={[["", "latest"], ...options]} class="narrow" />
              <Choice
                label="Compare with"
                value={compared}
                options={[["", "none"], ...options]}
                class="narrow"
              />
            </div>
            {other.problem !== null && <Note tone="bad">{other.problem}</Note>}
            <Loaded of={shown}>
              {(version) => (
                <Panel title={`Version ${version.version}`} aside={`${typeOf(version)}, id ${version.id}`}>
                  {other.response === null
                    ? <ValueView text={version.schema} base64={undefined} />
                    : <Difference before={other.response} after={version} />}
                  {version.references?.map((one) => (
                    <p key={one.name} class="small">
                      Refers to{" "}
                      <a href={hrefOf(["schemas", one.subject], { version: String(one.version) })}>
                        {visible(one.name)}
                      </a>
                    </p>
                  ))}
                </Panel>
              )}
            </Loaded>
          </div>
        )}
      </Loaded>
    </>
  );
}
