/**
 * Logs the finished requests of clients: refusals at INFO level, and every request at TRACE level. At the default
 * level, a successful request costs one comparison, because the metrics already search each response for errors.
 */

import { EventLog, truncatedFields } from "../../../common/core/event_log.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import type { WarningLimiterParts } from "../../../common/core/warning_limiter.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  entriesOf,
  type MessageEntry,
  type SubjectOptions,
  subjectsOf,
} from "../../../common/protocol/message_subjects.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { findSchema } from "../../../common/protocol/own/find_schema.ts";
import { errorVisitorOf } from "../../../common/protocol/response_errors.ts";
import type { Message } from "../../../common/protocol/schema.ts";
import { isSluiceClient } from "../connection/connection_activity.ts";
import { isFromNode } from "../handlers.ts";
import { clientFields, type LoggedCall, offsetOf, settingsOf } from "./fields.ts";
import { causeOf, isLoggedRefusal } from "./refusals.ts";

/** Only this many entries of a message are searched for names, so that a huge message does not block the broker. */
const MAX_ENTRIES = 5_000;
const MAX_NAMES_PER_FIELD = 10;

type RequestLogParts = WarningLimiterParts & SubjectOptions;

export class RequestLog {
  readonly #parts: RequestLogParts;
  readonly #threshold: Logger["threshold"];
  readonly #refusals: EventLog;

  constructor(parts: RequestLogParts) {
    this.#parts = parts;
    this.#threshold = parts.logger.threshold;
    this.#refusals = new EventLog(parts, { linesPerSubject: 1 });
  }

  /** Called when a response has been encoded. */
  onResponse(call: LoggedCall, response: unknown, hasErrors: boolean): void {
    if (hasErrors) this.#logRefusals(call, response);
    if (this.#threshold?.level === "trace") this.#trace(call, response);
  }

  /** Called for a request that gets no response, because of acks=0 or a closed connection. */
  onNoResponse(call: LoggedCall): void {
    const { unsentResponse } = call;
    if (call.request !== undefined) this.onResponse(call, unsentResponse, unsentResponse !== undefined);
  }

  /** Logs one line for each error code, with the first topic or group that has it. */
  #logRefusals(call: LoggedCall, response: unknown): void {
    const { handler: { api } } = call;
    // Nodes log their own failures. FindSchema has the error codes of the schema registry. An injected error has
    // a line of its own.
    if (isFromNode(call.connection) || api.key === findSchema.key || call.isIntercepted) return;
    const counts = new Map<number, number>();
    errorVisitorOf(api.response)(response, (code) => counts.set(code, (counts.get(code) ?? 0) + 1));
    // Sluice's tools routinely look up or create optional topics, and report these errors where they matter.
    if (isSluiceClient(call.connection)) {
      counts.delete(ErrorCode.TOPIC_ALREADY_EXISTS);
      if (api.key === metadata.key) counts.delete(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
    for (const [code, count] of counts) {
      if (isLoggedRefusal(api, code)) this.#logRefusal(call, response, { code, count });
    }
  }

  #logRefusal(call: LoggedCall, response: unknown, { code, count }: { code: number; count: number }): void {
    const { handler: { api }, request } = call;
    const refused = findEntry(
      this.#entries(api.response, response),
      ({ errorCodes }) => errorCodes.includes(code),
    );
    const [whole] = this.#entries(api.request, request);
    const requested = findEntry(
      this.#entries(api.request, request),
      (entry) => entry.topic === refused?.topic && entry.partition === refused?.partition,
    );
    const entry = { ...whole!, ...refused };
    const { topic, partition, group, transactionalId } = entry;
    const error = errorInfo(code).name;
    this.#refusals.info(
      "refused a request",
      {
        api: api.name,
        error,
        topic,
        partition,
        offset: requested && offsetOf(requested),
        ...code === ErrorCode.OFFSET_OUT_OF_RANGE && call.validOffsets,
        group,
        transactionalId,
        alsoRefused: count > 1 ? count - 1 : undefined,
        reason: causeOf(code, entry),
        ...clientFields(call),
        listener: call.connection.listener,
        ...settingsOf(call),
      },
      { subject: [api.name, error, topic, group, transactionalId, call.clientId].join(" ") },
    );
  }

  #trace(call: LoggedCall, response: unknown): void {
    const { handler: { api }, request } = call;
    const { clientId, topic, group } = this.#threshold?.requestFilter ?? {};
    if (clientId === undefined ? isFromNode(call.connection) : clientId !== call.clientId) return;
    // The response counts too, because the requests of a fetch session do not repeat their topics.
    const entries = [...this.#entries(api.request, request), ...this.#entries(api.response, response ?? {})];
    const { topics, groups, transactionalIds, errorCodes } = subjectsOf(entries);
    if ((topic !== undefined && !topics.has(topic)) || (group !== undefined && !groups.has(group))) return;
    const { logger, clock } = this.#parts;
    const fields = {
      api: api.name,
      version: call.apiVersion,
      ...clientFields(call),
      port: call.connection.remote.port,
      correlationId: call.correlationId,
      topics: listed(topics),
      offsets: listed(entries.flatMap(offsetText)),
      group: listed(groups),
      transactionalId: listed(transactionalIds),
      ...settingsOf(call),
      errors: listed(Array.from(errorCodes, (code) => errorInfo(code).name)),
      responded: response === call.unsentResponse ? false : undefined,
      durationMs: Math.round((clock.monotonicMs() - call.receivedMs) * 10) / 10,
    };
    logger.trace?.("handled a request", truncatedFields(fields));
  }

  *#entries(message: Message, body: unknown): Generator<MessageEntry> {
    let count = 0;
    for (const entry of entriesOf(message, body, this.#parts)) {
      if (count++ === MAX_ENTRIES) return;
      yield entry;
    }
  }
}

function findEntry(
  entries: Iterable<MessageEntry>,
  matches: (entry: MessageEntry) => boolean,
): MessageEntry | undefined {
  for (const entry of entries) if (matches(entry)) return entry;
  return undefined;
}

function offsetText(entry: MessageEntry): string[] {
  const offset = offsetOf(entry);
  return offset === undefined || entry.partition === undefined
    ? []
    : [`${entry.topic}-${entry.partition}@${offset}`];
}

function listed(names: Iterable<string>): string | undefined {
  return firstOf([...names], MAX_NAMES_PER_FIELD) || undefined;
}
