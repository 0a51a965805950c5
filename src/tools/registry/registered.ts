/**
 * Adapts the schema registry to the `RegisteredSchemas` interface that the broker uses.
 *
 * The broker validates produced records with `find` and `inspect`. `handle` serves FindSchema, Sluice's extension of
 * the Kafka protocol.
 */

import { decodeUtf8 } from "../../common/core/bytes/utf8.ts";
import type {
  Inspection,
  RegisteredSchema,
  RegisteredSchemas,
  SchemaQuestion,
  SchemaResponse,
  SubjectPermissions,
} from "../../common/schemas/registered.ts";
import type { SchemaType } from "../../common/schemas/schema.ts";
import { refusals, RegistryError } from "./errors.ts";
import { type Outcome, outcomesOf } from "./sandbox/record_jobs.ts";
import type { StoredSchema } from "./records.ts";
import { register } from "./changes/register.ts";
import { reset } from "./changes/reset.ts";
import type { Registry } from "./registry.ts";
import { findNamed, versionsLike } from "./schema_finder.ts";
import { plainSchema } from "./changes/sent.ts";
import { isValidSubject, parseSubject, subjectText, topicOf } from "./subjects.ts";

/** The maximum number of subjects in a response. The subjects of the requested topic are listed first. */
const MAX_SUBJECTS = 100;

class Versions implements RegisteredSchema {
  readonly all: readonly StoredSchema[];

  constructor(all: readonly StoredSchema[]) {
    this.all = all;
  }

  isOf(subject: string): boolean {
    return this.all.some((one) => one.subject === subject && !one.deleted);
  }
}

/**
 * Returns the broker's view of the registry. For record validation, schema ids are looked up only in the default
 * context, because a record cannot specify a context.
 */
export function registeredSchemas(registry: Registry): RegisteredSchemas {
  return {
    find(name) {
      const { state } = registry.known;
      const versions = typeof name === "number" ? state.byId(name) : state.hasGuids ? state.byGuid(name) : [];
      return versions.length === 0 ? null : new Versions(versions);
    },
    refresh: () => registry.refresh(),
    indexGuids: () => registry.indexGuids(),
    async *inspect(found, { topic, checksData }) {
      const { state, schemas } = registry.known;
      const items = found.map(({ schema, data }) => ({
        schema: schemas.stored((schema as Versions).all[0]!, state),
        bytes: data,
      }));
      for await (
        const outcomes of outcomesOf(items, {
          task: { kind: "inspect", checksData },
          party: `checking ${topic}`,
        })
      ) {
        yield outcomes.map(inspectionOf);
      }
    },
    handle: (question, permissions) =>
      responseTo(question, permissions, registry).catch((error) => {
        if (error instanceof RegistryError) return { code: error.code, message: error.message };
        throw error;
      }),
    reset: async ({ validateOnly }) =>
      validateOnly ? reset(await registry.newest()).result : await registry.change(reset),
  };
}

function inspectionOf({ bytes, problem }: Outcome): Inspection {
  if (problem === null || problem.kind === "remark") {
    return { recordName: decodeUtf8(bytes!, 0, bytes!.length) };
  }
  return { problem: problem.text, isAtLimit: problem.kind === "limit" };
}

async function responseTo(
  question: SchemaQuestion,
  permissions: SubjectPermissions,
  registry: Registry,
): Promise<SchemaResponse> {
  const stored = await findOrRegisterVersion(question, permissions, registry);
  const { state, schemas } = registry.known;
  const { source, failure } = schemas.stored(stored, state);
  if (failure !== null) throw refusals.invalidSchema(failure.message);
  const topic = topicOf(question.subject);
  const isOwn = (subject: string) => Number(parseSubject(subject).name.startsWith(`${topic}-`));
  const subjects = [...new Set(versionsLike(stored, state).map(({ subject }) => subject))]
    .filter((subject) => permissions.maySee(topicOf(subject))).sort((a, b) => isOwn(b) - isOwn(a));
  return { id: stored.id, subjects: subjects.slice(0, MAX_SUBJECTS), source };
}

/**
 * Returns the version with the id or GUID `name`. Without a name, registers `text` in the subject, or returns the
 * subject's latest version if `text` is null too.
 */
async function findOrRegisterVersion(
  { name, text, ...question }: SchemaQuestion,
  permissions: SubjectPermissions,
  registry: Registry,
): Promise<StoredSchema> {
  const topic = topicOf(question.subject);
  if (name !== null) {
    const found = await findNamed(name, topic, registry);
    const isSeen = found !== undefined &&
      versionsLike(found, registry.known.state).some(({ subject }) => permissions.maySee(topicOf(subject)));
    if (!isSeen) throw refusals.noSchema(name);
    return found;
  }
  if (!isValidSubject(question.subject)) throw refusals.invalidSubject(question.subject);
  const { state } = await registry.newest();
  const subject = state.resolveAlias(subjectText(parseSubject(question.subject)));
  if (text === null ? !permissions.maySee(topicOf(subject)) : !permissions.mayChange(topicOf(subject))) {
    throw new RegistryError(
      40301,
      `access to the subject "${subject}" requires ${text === null ? "DESCRIBE" : "WRITE"} on the topic "${
        topicOf(subject)
      }"`,
    );
  }
  if (text !== null) {
    const sent = plainSchema({ subject, schema: text.text, schemaType: text.type as SchemaType });
    const options = { onChanged: permissions.onRegistered, author: permissions };
    return (await registry.change((basis) => register(sent, basis), options)).version;
  }
  const newest = state.version(subject, "latest");
  if (newest === undefined) throw refusals.noSubject(subject);
  return newest;
}
