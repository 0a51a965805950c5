/** Warns the sender of records whose timestamps are beyond the retention of their topic. */

import { readableTopicConfigs } from "../../../../admin/configs/operations.ts";
import { expiryOf } from "../../../../admin/records/expiry.ts";
import { within } from "../../../../platform/time/within.ts";
import type { RestContext } from "../../context.ts";
import type { SentRecord } from "../record_json.ts";
import { withWarning } from "../../../../admin/records/originals.ts";

/** Younger records are not checked, so that live traffic causes no request for configs. */
const MIN_AGE_MS = 60_000;
/** The records are already stored, so their response waits only briefly for the configs. */
const WAIT_MS = 1_000;

/** Returns the records with their warnings. Call it after they are stored, because that may create the topic. */
export function withExpiryWarnings(
  rest: RestContext,
  topic: string,
  records: readonly SentRecord[],
): readonly SentRecord[] | Promise<readonly SentRecord[]> {
  const { clock, timers } = rest.http;
  const nowMs = clock.wallMs();
  if (!records.some(({ timestamp }) => timestamp >= 0 && timestamp < nowMs - MIN_AGE_MS)) return records;
  return within(timers, WAIT_MS, readableTopicConfigs(rest.reading, topic)).then((configs) => {
    const { isExpired, limit } = expiryOf(configs ?? new Map());
    const text = `the timestamp is older than ${limit}, so the record may be deleted at once`;
    return records.map((one) => isExpired(one.timestamp, nowMs) ? withWarning(one, text) : one);
  });
}
