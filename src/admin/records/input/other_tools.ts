/** Converts the JSON records of `kcat -J` and `rpk topic consume` to Sluice's form. */

import { isFields } from "../../../core/text/exact_json.ts";
import { InvalidValue } from "../../schema.ts";

type Fields = Readonly<Record<string, unknown>>;

/** rpk uses Sluice's field names, so only their order identifies its records. */
const RPK_FIELDS = /^topic,(key,)?(value,)?(headers,)?timestamp,partition,offset$/;

/** Returns any other value unchanged. Throws `InvalidValue`. */
export function fromOtherTools(given: unknown): unknown {
  if (!isFields(given)) return given;
  const { key, value, payload } = given;
  if (value === undefined && payload !== undefined) return fromKcat(given);
  if (payload !== undefined && "tstype" in given) {
    throw new InvalidValue(
      'conflicts with "payload", which holds the value in an export of kcat; edit "payload" instead',
    ).inside("value");
  }
  const lossy = hasReplacement(value) ? "value" : hasReplacement(key) ? "key" : null;
  if ((value !== undefined && lossy === null) || !RPK_FIELDS.test(Object.keys(given).join())) return given;
  // rpk omits the value of a tombstone, and prints an empty value as "".
  if (lossy === null) return { ...given, value: null };
  throw new InvalidValue(
    'contains U+FFFD, which rpk prints in place of binary data; export the topic with "sluice consume --format json"',
  ).inside(lossy);
}

const hasReplacement = (text: unknown) => typeof text === "string" && text.includes("\uFFFD");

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
