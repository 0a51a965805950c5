/** Builds the log fields that describe a request and its client. */

import type { LogFields } from "../../../common/core/logger.ts";
import type { MessageEntry } from "../../../common/protocol/message_subjects.ts";
import { inRange } from "../../../common/protocol/versions.ts";
import { ANONYMOUS, principalText } from "../../../common/security/principal.ts";
import type { Handler, RequestContext } from "../handlers.ts";

/** The request fields that are logged. All others are omitted, so that a new field cannot leak a secret. */
const SETTINGS = [
  "acks",
  "allowAutoTopicCreation",
  "clientSoftwareName",
  "clientSoftwareVersion",
  "committed",
  "generationId",
  "generationIdOrMemberEpoch",
  "groupInstanceId",
  "instanceId",
  "isolationLevel",
  "maxBytes",
  "maxWaitMs",
  "mechanism",
  "memberEpoch",
  "memberId",
  "minBytes",
  "producerEpoch",
  "producerId",
  "rebalanceTimeoutMs",
  "serverAssignor",
  "sessionTimeoutMs",
  "subscribedTopicRegex",
  "timeoutMs",
  "transactionTimeoutMs",
  "validateOnly",
];

/** A request with its handler and its decoded body. */
export interface LoggedCall extends RequestContext {
  readonly handler: Handler;
  readonly request: unknown;
}

export function clientFields({ clientId, connection: { remote, principal } }: RequestContext): LogFields {
  return {
    clientId: clientId ?? "",
    host: remote.host,
    user: principal.name === ANONYMOUS.name ? undefined : principalText(principal),
  };
}

/** The important settings of a request, as far as its version has them. */
export function settingsOf({ handler: { api }, apiVersion, request }: LoggedCall): LogFields {
  const settings: Record<string, LogFields[string]> = {};
  for (const name of SETTINGS) {
    const field = api.request.fields[name];
    if (field === undefined || !inRange(apiVersion, field.versions)) continue;
    const value = (request as Record<string, LogFields[string] | bigint>)[name];
    if (value !== null && value !== "") settings[name] = typeof value === "bigint" ? String(value) : value;
  }
  return settings;
}

/** The offset that an entry fetches, commits, looks up or has appended at. */
export function offsetOf({ values }: MessageEntry): number | undefined {
  const offset = Number(
    values["fetchOffset"] ?? values["committedOffset"] ?? values["baseOffset"] ?? values["offset"],
  );
  return offset >= 0 ? offset : undefined;
}
