/** @jsxImportSource preact */
/**
 * The dashboard's screens for the schema registry: subjects, their versions and differences, compatibility, and new
 * versions.
 */

import { useSignal } from "@preact/signals";
import { COMPATIBILITY_LEVELS } from "../../../../../common/config/compatibility_levels.ts";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { subjectBehind, subjectSegment } from "../../../../registry/subjects.ts";
import { path } from "../api.ts";
import { Loaded, Note, PageHead, Panel, textTools } from "../parts/basics.tsx";
import { ChangeDialog, DialogButton, FormDialog } from "../parts/dialog.tsx";
import { Choice, TextArea, TextField } from "../parts/fields.tsx";
import { ValueView } from "../parts/json_view.tsx";
import { List } from "../parts/table.tsx";
import { usePlan } from "../parts/plan.tsx";
import { nameText } from "../words.ts";
import { isJson, prettyJson } from "../records/json_text.ts";
import { SCHEMA_TYPES } from "../records/record_part.tsx";
import { useResponse } from "../state/response.ts";
import { goTo, hrefOf, useAddress } from "../state/route.ts";

/** The time limit for computing the diff of two schema versions, in milliseconds. */
const DIFF_MS = 2_000;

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
function RegisterDialog({ latest }: { latest?: Version }) {
  const subject = useSignal(latest?.subject ?? "");
  const schemaType = useSignal(latest?.schemaType ?? "AVRO");
  const schema = useSignal(latest === undefined ? "" : linesOf(latest));
  const name = latest?.subject ?? subject.value.trim();
  const { references = [], version: basedOn } = latest ?? {};
  // The editor shows the schema with other white space, which some registries would take for a change.
  const text = latest !== undefined && schema.value === linesOf(latest) ? latest.schema : schema.value;
  const body = { schema: text, schemaType: schemaType.value, references, basedOn };
  const address = path("subjects", subjectSegment(name), "versions");
  const plan = usePlan(name !== "" && text !== "" ? { method: "POST", address, body } : null);
  return (
    <ChangeDialog
      title="Register a schema"
      action="Register"
      plan={plan}
      onDone={() => latest ?? goTo(["schemas", name])}
    >
      <TextField
        label="Subject"
        value={subject}
        disabled={latest !== undefined}
        hint={latest ? `The form began with version ${latest.version}.` : "TOPIC-value or TOPIC-key"}
      />
      <Choice label="Type" value={schemaType} options={Object.entries(SCHEMA_TYPES)} />
      <TextArea label="Schema" value={schema} placeholder="" class="tall" />
    </ChangeDialog>
  );
}

/** Loads the newest version first, because the page may show an older one, whose fields an edit would restore. */
function NewVersionDialog({ subject }: { subject: string }) {
  const { response, problem } = useResponse<Version>(
    path("subjects", subjectSegment(subject), "versions", "latest"),
    { everyMs: Infinity },
  );
  if (response !== null) return <RegisterDialog latest={response} />;
  return (
    <FormDialog
      title="Register a schema"
      action="Register"
      ready={false}
      onSubmit={() => Promise.resolve()}
    >
      <Note tone={problem ? "bad" : "plain"}>{problem ?? "Loading"}</Note>
    </FormDialog>
  );
}

export function Schemas() {
  const subjects = useResponse<readonly Version[]>("/schemas?latestOnly=true&subjectPrefix=:*:");
  return (
    <>
      <PageHead title="Schemas" lead="The subjects of the schema registry, each with its latest version.">
        <DialogButton label="Register a schema" look="main-action">
          <RegisterDialog />
        </DialogButton>
      </PageHead>
      <Loaded of={subjects}>
        {(rows) => (
          <Panel flush>
            <List
              label="Subjects"
              rows={rows}
              keyOf="subject"
              order="Subject"
              empty="No subjects"
              isMain
              columns={[
                {
                  head: "Subject",
                  cell: ({ subject }) => <a href={hrefOf(["schemas", subject])}>{nameText(subject)}</a>,
                },
                { head: "Type", cell: typeOf },
                { head: "Version", number: "version", format: String },
                { head: "Id", number: "id", format: String },
              ]}
            />
          </Panel>
        )}
      </Loaded>
    </>
  );
}

function Difference({ before, after }: { before: Version; after: Version }) {
  const tools = textTools();
  if (tools === null) return <p class="quiet">Loading</p>;
  const [old, now] = [before, after].map((version) => {
    const references = version.references?.map((one) =>
      `refers to ${one.name}: ${one.subject}, version ${one.version}\n`
    );
    return linesOf(version) + (references?.join("") ?? "");
  });
  const changes = tools.diffLines(old!, now!, { timeout: DIFF_MS });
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

function CompatibilityDialog({ subject, level }: { subject: string; level: string }) {
  const chosen = useSignal(level);
  const plan = usePlan({
    method: "PUT",
    address: path("config", subjectSegment(subject)),
    body: { compatibility: chosen.value },
  });
  return (
    <ChangeDialog title="Compatibility of new versions" action="Set" plan={plan}>
      <Choice
        label="Level"
        value={chosen}
        options={COMPATIBILITY_LEVELS}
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
  const shown = useVersion(chosen.value || numbers.at(-1));
  const other = useVersion(compared.value);
  const level = config.response?.compatibilityLevel;
  const options = numbers.toReversed();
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
            <CompatibilityDialog subject={subject} level={level} />
          </DialogButton>
        )}
        {numbers.length > 0 && (
          <DialogButton label="New version" look="main-action">
            <NewVersionDialog subject={subject} />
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
