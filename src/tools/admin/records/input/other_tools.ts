/** Converts the JSON records of `kcat -J` and `rpk topic consume` to Sluice's form. */

import { isFields } from "../../../../common/core/text/exact_json.ts";
import { InvalidValue } from "../../schema.ts";

type Fields = Readonly<Record<string, unknown>>;

/** rpk uses Sluice's field names, so only their order identifies its records. */
const RPK_FIELDS = /^topic,(key,)?(value,)?(headers,)?timestamp,partition,offset$/;
/** The fields in which kcat and rpk print the bytes of a record as text. */
const TEXTS = ["value", "payload", "key", "headers"];

/** Returns any other value unchanged. Throws `InvalidValue`. */
export function fromOtherTools(given: unknown): unknown {
  if (!isFields(given)) return given;
  const { value, payload } = given;
  if (value === undefined && payload !== undefined) return fromKcat(lossless(given));
  if (payload !== undefined && "tstype" in given) {
    throw new InvalidValue(
      'conflicts with "payload", which holds the value in an export of kcat; edit "payload" instead',
    ).inside("value");
  }
  // rpk omits the value of a tombstone, and prints an empty value as "".
  return RPK_FIELDS.test(Object.keys(given).join()) ? { value: null, ...lossless(given) } : given;
}

/** Throws `InvalidValue` if binary data may have been replaced: rpk does that itself, and jq does it to kcat's output. */
function lossless(given: Fields): Fields {
  const lossy = TEXTS.find((name) => hasReplacement(given[name]));
  if (lossy === undefined) return given;
  throw new InvalidValue(
    'contains U+FFFD, which rpk and jq print in place of binary data; export the topic with "sluice consume --format json"',
  ).inside(lossy);
}

/** `field` is a text, or headers in any form. */
function hasReplacement(field: unknown): boolean {
  if (typeof field === "string") return field.includes("\uFFFD");
  return Object.values(field ?? {}).some(hasReplacement);
}

function fromKcat({ payload, ts, tstype: _type, broker: _broker, headers, ...rest }: Fields): Fields {
  return { timestamp: ts, ...rest, value: payload, headers: kcatHeaders(headers) };
}

/** kcat lists names and values alternately. */
function kcatHeaders(given: unknown): unknown {
  if (!Array.isArray(given) || typeof given[0] !== "string" || given.length % 2 !== 0) return given;
  return Array.from(
    { length: given.length / 2 },
    (_, at) => ({ key: given[2 * at], value: given[2 * at + 1] }),
  );
}
