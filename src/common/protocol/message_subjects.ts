/**
 * Finds the topics, partitions, groups, transactional ids and error codes that a request or response names. The search
 * follows the field names in the message's declaration, so a new API needs no code here.
 *
 * Byte fields are never read, so a request may be searched after its receive buffer has been reused.
 */

import { ZERO_UUID } from "../core/bytes/uuid.ts";
import { memoized } from "../core/collections/maps.ts";
import { isErrorCodeField } from "./response_errors.ts";
import type { Field, Fields, Message } from "./schema.ts";

/** The resources that a part of a message is about. */
export interface Subject {
  /** The topic's name, or its id if the name is unknown. */
  readonly topic?: string;
  readonly partition?: number;
  readonly group?: string;
  readonly transactionalId?: string;
}

type Values = Readonly<Record<string, unknown>>;

/** The message itself, a nested structure, or a name in a list. It inherits the subject of the enclosing structure. */
export interface MessageEntry extends Subject {
  /** The error codes in the structure's own fields, except NONE. */
  readonly errorCodes: readonly number[];
  /** The fields of the structure. */
  readonly values: Values;
}

export interface SubjectOptions {
  /** Resolves the topic ids that newer API versions use instead of names. */
  readonly topicNameOf?: ((topicId: string) => string | undefined) | undefined;
}

type NameKind = "topic" | "group" | "transactionalId";
type Role = NameKind | "topicId" | "partition" | "resource" | "coordinatorKey";

const STRING_ROLES: readonly (readonly [RegExp, Role])[] = [
  [/^(topic|topicNames?|subscribedTopicNames|sourceTopics)$/, "topic"],
  [/^(groupIds?|groups|groupsNames)$/, "group"],
  [/^(transactionalIds?|v3AndBelowTransactionalId)$/, "transactionalId"],
  [/^resourceName$/, "resource"],
  [/^(key|coordinatorKeys)$/, "coordinatorKey"],
];
/** The lists in whose elements the field `name` is the name of a topic. */
const TOPIC_LISTS = /^(topics|topicData|topicResults|responses|results|resultsByTopic\w*|\w+Topics)$/;
/** Configs and ACLs both use 2 for a topic. A group is 3 in ACLs, and 32 in configs. */
const RESOURCE_KINDS: Readonly<Record<number, NameKind>> = { 2: "topic", 3: "group", 32: "group" };
const COORDINATOR_KINDS: Readonly<Record<number, NameKind>> = { 0: "group", 1: "transactionalId" };

/** The fields of a structure that the search must read. */
interface Layout {
  readonly scalars: [name: string, role: Role][];
  readonly lists: [name: string, role: Role][];
  readonly errorCodes: string[];
  readonly nested: [name: string, layout: Layout][];
}

const layoutOfMessage = memoized((message: Message) => layoutOf(message.fields, ""));

/** Yields the message itself, and then its nested entries in order. The search is lazy, so a caller can stop early. */
export function entriesOf(
  message: Message,
  body: unknown,
  options: SubjectOptions = {},
): Generator<MessageEntry> {
  return visit(layoutOfMessage(message), body as Values, {}, options);
}

/** The distinct names and error codes in some entries. */
export function subjectsOf(entries: Iterable<MessageEntry>) {
  const found = {
    topics: new Set<string>(),
    groups: new Set<string>(),
    transactionalIds: new Set<string>(),
    errorCodes: new Set<number>(),
  };
  for (const { topic, group, transactionalId, errorCodes } of entries) {
    if (topic !== undefined) found.topics.add(topic);
    if (group !== undefined) found.groups.add(group);
    if (transactionalId !== undefined) found.transactionalIds.add(transactionalId);
    for (const code of errorCodes) found.errorCodes.add(code);
  }
  return found;
}

function layoutOf(fields: Fields, parentName: string): Layout {
  const layout: Layout = { scalars: [], lists: [], errorCodes: [], nested: [] };
  for (const [name, field] of Object.entries(fields)) {
    const role = roleOf(name, field, parentName);
    const inner = (field.element ?? field).fields;
    if (inner !== undefined) {
      const nested = layoutOf(inner, name);
      if (Object.values(nested).some(({ length }) => length > 0)) layout.nested.push([name, nested]);
    } else if (isErrorCodeField(name, field)) layout.errorCodes.push(name);
    else if (role !== undefined) layout[field.type === "array" ? "lists" : "scalars"].push([name, role]);
  }
  return layout;
}

function roleOf(name: string, field: Field, parentName: string): Role | undefined {
  if (field.type === "uuid" && name === "topicId") return "topicId";
  if (field.type === "int32" && /^(index|partition|partitionIndex|partitionId)$/.test(name)) {
    return "partition";
  }
  if ((field.element ?? field).type !== "string") return undefined;
  if (name === "name") return TOPIC_LISTS.test(parentName) ? "topic" : undefined;
  return STRING_ROLES.find(([pattern]) => pattern.test(name))?.[1];
}

function* visit(
  layout: Layout,
  values: Values,
  outer: Subject,
  options: SubjectOptions,
): Generator<MessageEntry> {
  let subject = outer;
  for (const [name, role] of layout.scalars) {
    subject = { ...subject, ...subjectOf(role, values[name], values, options) };
  }
  const errorCodes = layout.errorCodes.map((name) => values[name] as number).filter(Boolean);
  yield { ...subject, errorCodes, values };
  for (const [name, role] of layout.lists) {
    for (const value of listOf(values[name])) {
      yield { ...subject, ...subjectOf(role, value, values, options), errorCodes: [], values: {} };
    }
  }
  for (const [name, nested] of layout.nested) {
    for (const value of listOf(values[name])) yield* visit(nested, value as Values, subject, options);
  }
}

function listOf(value: unknown): readonly unknown[] {
  if (value === null || value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

/** Interprets one value. A field that the message's version lacks has an empty default, which names nothing. */
function subjectOf(role: Role, value: unknown, siblings: Values, { topicNameOf }: SubjectOptions): Subject {
  if (typeof value === "number") return { partition: value };
  if (typeof value !== "string" || value === "") return {};
  const named = (kind: string | undefined) => kind === undefined ? {} : { [kind]: value };
  switch (role) {
    case "topicId": {
      const hasName = Boolean(siblings["name"] || siblings["topic"] || siblings["topicName"]);
      return hasName || value === ZERO_UUID ? {} : { topic: topicNameOf?.(value) ?? value };
    }
    case "resource":
      return named(RESOURCE_KINDS[siblings["resourceType"] as number]);
    case "coordinatorKey":
      return named(COORDINATOR_KINDS[siblings["keyType"] as number]);
    default:
      return named(role);
  }
}
