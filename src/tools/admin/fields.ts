/** Input and output fields that several operations share. */

import type { Long } from "../../common/core/bytes/long.ts";
import { UsageError } from "../../common/core/errors.ts";
import { longOf } from "../../common/core/text/exact_json.ts";
import { MOMENT_PATTERN, parseMoment } from "../../common/core/text/moment.ts";
import type { ConfigChange } from "../../client/admin/configs.ts";
import type { Position } from "../../client/consumer/positions.ts";
import { parseTime, POSITION_FORMS, positionOf, type Time } from "./positions.ts";
import { NO_TIMESTAMP } from "../../common/records/batch.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import {
  boolean,
  either,
  type Infer,
  integer,
  InvalidValue,
  list,
  long,
  mapOf,
  named,
  nullable,
  number,
  optional,
  type OptionalSchema,
  quoted,
  type Schema,
  string,
  struct,
} from "./schema.ts";

export const topicName = string({
  description: "The name of a topic.",
  minLength: 1,
  maxLength: 249,
  pattern: /^[a-zA-Z0-9._-]+$/,
  expected: "a topic name: 1 to 249 ASCII letters, digits, dots, underscores and hyphens",
  examples: ["orders"],
});

export const topicNames = list(topicName, { minItems: 1, maxItems: 10_000 });

export const partitionIndex = integer({
  description: "The number of a partition, from 0.",
  minimum: 0,
  maximum: 2_147_483_647,
  examples: [0],
});

export const brokerId = integer({
  description: "The id of a broker.",
  minimum: 0,
  maximum: 2_147_483_647,
  examples: [1],
});

/** The fields that name a partition. */
export const place = { topic: topicName, partition: partitionIndex };

/** An optional input field that limits an operation to some partitions of a topic. */
export const partitionIndexes = optional(
  list(partitionIndex, {
    description: "Only these partitions; by default all.",
    minItems: 1,
    maxItems: 10_000,
  }),
);

export const configEntry = named(
  "Config",
  struct({
    name: string(),
    value: nullable(string({ description: "Null for a secret, or when it has no value." })),
    source: string({ description: "The origin of the value: `topic`, `cluster`, `file`, `default`, ..." }),
    isReadOnly: boolean(),
    isSensitive: boolean(),
    documentation: optional(nullable(string({ description: "On request." }))),
    warning: optional(string({ description: "The value on each broker, if some have another one." })),
  }),
);

export const MAX_CONFIGS = 200;

export const configValue = either("text, a number or a boolean", [
  string({ maxLength: 32_767 }),
  long(),
  number(),
  boolean(),
]);

export const configChanges = mapOf(nullable(configValue), {
  description: "The configs to set; null resets one to its default. Other configs stay unchanged.",
  maxProperties: MAX_CONFIGS,
});

/**
 * Converts config changes from an operation's input ({@link configChanges}) to the list that the admin client expects.
 */
export function changesOf(configs: Infer<typeof configChanges>): ConfigChange[] {
  return Object.entries(configs).map(([name, value]) => ({
    name,
    value: value === null ? null : String(value),
  }));
}

export const groupId = string({
  description: "The id of a consumer group.",
  minLength: 1,
  maxLength: 249,
  examples: ["orders-app"],
});

function parsePosition(text: string): Position {
  const position = positionOf(text);
  if (position === null) throw new InvalidValue(`invalid position "${text}"; expected ${POSITION_FORMS}`);
  return position;
}

/** Marks the JSON Schema of a field that also takes a `Date` in `sluice/client`. A symbol is not serialized. */
export const TAKES_DATE: unique symbol = Symbol("takes a date");

/** Makes a schema that reads a time as text also read a `Date`. */
function orDate<T>(schema: Schema<T>): Schema<T> {
  const json = { ...schema.json, [TAKES_DATE]: true };
  const read = (value: unknown) =>
    schema.read(typeOf(value) === "Date" ? (value as Date).toJSON() ?? String(value) : value);
  return { ...schema, json, read };
}

/** The schema of a timestamp: Unix milliseconds, or a date and time as text. -1 means no timestamp. */
export const timestamp: Schema<Long> = either("Unix milliseconds or a time such as 2026-01-31T12:00:00Z", [
  long({ minimum: NO_TIMESTAMP }),
  orDate<Long>({
    json: { type: "string", pattern: `^${MOMENT_PATTERN}$`, examples: ["2026-01-31T12:00:00Z"] },
    read: (value) => {
      const ms = typeof value === "string" ? parseMoment(value) : null;
      if (ms === null) throw new InvalidValue("is not a time");
      return ms;
    },
  }),
]);

/** Creates the schema of a time in a URL query: Unix milliseconds, or text. */
export function timeParameter(description: string): Schema<Time> {
  const parse = (text: string) => {
    try {
      return parseTime(text);
    } catch (error) {
      throw error instanceof UsageError ? new InvalidValue(error.message) : error;
    }
  };
  const json = {
    type: ["string", "integer"],
    description:
      `${description} Unix milliseconds, a time such as \`2026-01-31T12:00:00Z\`, or \`-15m\` before now.`,
  };
  const read = (value: unknown): Time =>
    typeof value === "string" ? parse(value) : { at: "time", timestampMs: timestamp.read(value) };
  return orDate({ json, read, parse });
}

/** Creates the schema of an input field that holds a position in a log, such as an offset or a time. */
export function position(description: string): Schema<Position> {
  return orDate({
    json: {
      type: ["string", "integer"],
      minimum: 0,
      description:
        `${description} \`earliest\`, \`latest\`, an offset, \`-N\` for N records before the end, ` +
        `Unix milliseconds, a time such as \`2026-01-31T12:00:00Z\`, or \`-15m\` before now.`,
      examples: ["earliest", "-10", "2026-01-31T12:00:00Z"],
    },
    read: (value) => {
      if (typeof value === "string") return parsePosition(value);
      // A negative number is refused, because in Kafka's protocol -1 is the end and -2 the start.
      const offset = longOf(value);
      if (offset !== null && offset >= 0) return parsePosition(String(offset));
      throw new InvalidValue(
        `${quoted(value)} is not an offset; write any other position as a string, such as "latest" or "-10"`,
      );
    },
    parse: parsePosition,
  });
}

/** Creates the schema of an optional start position in a log. The default is `otherwise`. */
export function positionOr(otherwise: string): OptionalSchema<Position> {
  const schema = position("Where to begin:");
  return {
    isOptional: true,
    json: { ...schema.json, default: otherwise },
    read: (value) => schema.read(value === undefined ? otherwise : value),
    parse: parsePosition,
  };
}

/** The output field in which an operation lists the reasons why its result may be incomplete. */
export const warnings = optional(
  list(string(), { description: "Present if the result may be incomplete or wrong: the reasons." }),
);

/** The field {@link warnings} of an output, or nothing. */
export function warningsOf(texts: readonly (string | undefined)[]): { readonly warnings?: string[] } {
  const given = texts.filter((text) => text !== undefined);
  return given.length === 0 ? {} : { warnings: given };
}
