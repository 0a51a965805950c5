/**
 * Logs events that affect clients, such as rebalances and refusals, at INFO level. Clients control how often these
 * events happen and which names they contain, so both the number and the length of the lines are limited.
 */

import { type LogFields, type Logger, silentLogger } from "./logger.ts";
import { WarningLimiter, type WarningLimiterParts } from "./warning_limiter.ts";

const PERIOD_MS = 60_000;
/** The limit for one message in each period, over all subjects. */
const LINES_PER_MESSAGE = 100;
/** The share of one client, which may loop over many subjects. */
const LINES_PER_CLIENT = 50;
const MAX_TEXT_LENGTH = 500;

/** Truncates a text that may come from a client. */
export function truncated(text: string): string {
  return text.length <= MAX_TEXT_LENGTH ? text : `${text.slice(0, MAX_TEXT_LENGTH).toWellFormed()}...`;
}

export class EventLog {
  readonly #bySubject: WarningLimiter;

  /** `linesPerSubject` limits how often a message is logged about one subject in a minute. */
  constructor(parts: WarningLimiterParts, { linesPerSubject = 10 } = {}) {
    const byMessage = new WarningLimiter(parts, {
      repeatMs: PERIOD_MS,
      burst: LINES_PER_MESSAGE,
      countField: "leftOut",
    });
    const writingTo = (info: Logger["info"]) => ({ clock: parts.clock, logger: { ...silentLogger, info } });
    const byClient = new WarningLimiter(
      writingTo((message, fields) => byMessage.warn(message, fields, { level: "info" })),
      { repeatMs: PERIOD_MS, burst: LINES_PER_CLIENT, countField: "leftOutForClient" },
    );
    // The narrower limits apply first, so that one client in a loop does not use up the lines of the others.
    this.#bySubject = new WarningLimiter(
      writingTo((message, fullFields = {}) => {
        const fields = truncatedFields(fullFields);
        const { clientId, host } = fields;
        if (clientId === undefined) byMessage.warn(message, fields, { level: "info" });
        else byClient.warn(message, fields, { key: `${message} ${host} ${clientId}`, level: "info" });
      }),
      { repeatMs: PERIOD_MS, burst: linesPerSubject },
    );
  }

  /**
   * `subject` identifies what the event is about, such as a group or a topic. The fields `clientId` and `host`
   * identify the client.
   */
  info(message: string, fields: LogFields, { subject }: { readonly subject: string }): void {
    this.#bySubject.warn(message, fields, { key: `${message} ${truncated(subject)}`, level: "info" });
  }
}

/** Applies {@link truncated} to each text field. */
export function truncatedFields(fields: LogFields): LogFields {
  return Object.fromEntries(
    Object.entries(fields).map((
      [name, value],
    ) => [name, typeof value === "string" ? truncated(value) : value]),
  );
}
