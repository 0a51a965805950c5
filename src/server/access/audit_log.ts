/**
 * The audit log: one line for each request that changed something. A line contains the names of the changed items.
 * Values may be secrets, so a line has only those that the plan of an operation shows. Requests of anonymous clients
 * are logged only if an authorizer is configured.
 */

import { BoundedLog } from "../../core/bounded_log.ts";
import type { Logger } from "../../core/logger.ts";
import { outcomeOf } from "../../core/work/steps.ts";
import type { Clock } from "../../platform/platform.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { aclText } from "../../security/acl/acl.ts";
import { ANONYMOUS, NODE, principalText } from "../../security/principal.ts";
import type { Access, Asker } from "./access.ts";
import type { Handler, RequestContext } from "../handlers.ts";

// deno-lint-ignore no-explicit-any -- each function knows the request and the response of its API
type Changed = (request: any, response: any) => readonly string[];

/** The common fields of requests that change something. */
interface Changes {
  readonly validateOnly?: boolean;
}

interface Item {
  readonly errorCode: number;
}

/** The names of the items that succeeded. */
function done<T extends Item>(items: readonly T[], nameOf: (item: T, index: number) => unknown): string[] {
  return items.flatMap((item, index) =>
    item.errorCode === ErrorCode.NONE ? [String(nameOf(item, index))] : []
  );
}

/** Lists the partitions that succeeded in a response, each as `topic-partition`. */
const partitions: Changed = (_, { topics }) =>
  topics.flatMap(({ name, partitions }: { readonly name: string; readonly partitions: readonly Item[] }) =>
    done(partitions, (one) => `${name}-${(one as Item & { partitionIndex: number }).partitionIndex}`)
  );

const configs: Changed = ({ resources }, { responses }) =>
  done(responses, (_, index) => {
    const { resourceType, resourceName, configs } = resources[index];
    const names = configs.map(({ name }: { readonly name: string }) => name).join("+");
    return `${resourceTypes[resourceType] ?? resourceType}:${resourceName}:${names}`;
  });
const resourceTypes: Readonly<Record<number, string>> = {
  2: "topic",
  4: "broker",
  16: "client-metrics",
  32: "group",
};

/** For each API key, a function that lists the changes that a request made. */
const changes: Readonly<Record<number, Changed>> = {
  19: (_, { topics }) => done(topics, ({ name }: Item & { name: string }) => name),
  20: (_, { responses }) => done(responses, ({ name }: Item & { name: string }) => name),
  21: partitions,
  30: ({ creations }, { results }) =>
    done(results, (_, index) => {
      const { resourcePatternType, ...acl } = creations[index];
      return aclText({ ...acl, patternType: resourcePatternType });
    }),
  31: (_, { filterResults }) =>
    filterResults.flatMap(({ matchingAcls }: { matchingAcls?: Parameters<typeof aclText>[0][] }) =>
      (matchingAcls ?? []).map(aclText)
    ),
  33: configs,
  37: (_, { results }) => done(results, ({ name }: Item & { name: string }) => name),
  38: (_, response) =>
    done(
      [response],
      ({ tokenId, principalType, principalName }) => `${tokenId} of ${principalType}:${principalName}`,
    ),
  39: (_, response) => done([response], () => "a token"),
  40: (_, response) => done([response], () => "a token"),
  42: (_, { results }) => done(results, ({ groupId }: Item & { groupId: string }) => groupId),
  44: configs,
  45: ({ topics }, response) =>
    response.errorCode === ErrorCode.NONE ? topics.map((one: { name: string }) => one.name) : [],
  47: ({ groupId }, response) => partitions(null, response).map((partition) => `${partition} of ${groupId}`),
  49: (_, { entries }) =>
    done(
      entries,
      ({ entity }: Item & { entity: { entityType: string; entityName: string | null }[] }) =>
        entity.map(({ entityType, entityName }) => `${entityType}:${entityName ?? "*"}`).join("+"),
    ),
  51: (_, { results }) => done(results, ({ user }: Item & { user: string }) => user),
  57: ({ featureUpdates }, response) =>
    response.errorCode === ErrorCode.NONE
      ? featureUpdates.map((one: { feature: string }) => one.feature)
      : [],
  64: ({ brokerId }, response) => done([response], () => `broker ${brokerId}`),
  80: ({ voterId }, response) => done([response], () => `voter ${voterId}`),
  81: ({ voterId }, response) => done([response], () => `voter ${voterId}`),
  91: ({ groupId }, { responses }) => {
    const topics = responses.map((topic: { topicName: string }) => ({ ...topic, name: topic.topicName }));
    return partitions(null, { topics }).map((partition) => `${partition} of ${groupId}`);
  },
  92: ({ groupId }, { responses }) =>
    done(responses, ({ topicName }: Item & { topicName: string }) => `${topicName} of ${groupId}`),
};

const MAX_LINES_PER_SECOND = 20;
/** The maximum number of names in a line; further names are only counted. */
const MAX_NAMES = 10;
const MAX_NAME_LENGTH = 200;
const MAX_CHANGE_LENGTH = 2_000;

function listed(texts: readonly string[], maxLength: number, separator: string): string {
  const shown = texts.slice(0, MAX_NAMES).map((text) => text.slice(0, maxLength)).join(separator);
  return texts.length > MAX_NAMES ? `${shown} and ${texts.length - MAX_NAMES} more` : shown;
}

export class AuditLog {
  readonly #access: Access;
  readonly #lines: BoundedLog;

  constructor(access: Access, { logger, clock }: { readonly logger: Logger; readonly clock: Clock }) {
    this.#access = access;
    this.#lines = new BoundedLog(logger, () => clock.monotonicMs(), { maxPerSecond: MAX_LINES_PER_SECOND });
  }

  /** Wraps a handler so that its changes are logged. */
  watched(entry: Handler): Handler {
    const changed = changes[entry.api.key];
    if (changed === undefined) return entry;
    const onAnswer = (context: RequestContext, request: Changes, response: unknown) => {
      if (!this.#isOfInterest(context) || request.validateOnly === true) return;
      this.#write(entry.api.name, context, changed(request, response));
    };
    return {
      ...entry,
      *handle(request, context: RequestContext) {
        const response = yield* outcomeOf(entry.handle(request, context));
        onAnswer(context, request, response);
        return response;
      },
    };
  }

  /** Logs a change that was not made through the Kafka protocol. `changes` say what was done. */
  note(asker: Asker, request: string, names: readonly string[], changes: readonly string[] = []): void {
    if (this.#isOfInterest(asker)) this.#write(request, asker, names, changes);
  }

  #isOfInterest({ connection: { principal } }: Asker): boolean {
    return principal !== NODE && (this.#access.isRestricted || principal.name !== ANONYMOUS.name);
  }

  #write(
    request: string,
    { connection }: Asker,
    names: readonly string[],
    changes: readonly string[] = [],
  ): void {
    if (names.length === 0) return;
    this.#lines.write("info", "a client changed the cluster", {
      client: principalText(connection.principal),
      host: connection.remote.host,
      request,
      what: listed(names, MAX_NAME_LENGTH, ", "),
      ...changes.length > 0 && { changes: listed(changes, MAX_CHANGE_LENGTH, "; ") },
    });
  }
}
