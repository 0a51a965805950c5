/**
 * The audit log: a line in the node's log for each administrative request that changed something, with the principal,
 * the request and the resources. It has no rate limit, because a flood of changes could otherwise hide one. Requests of
 * anonymous clients are logged only if they delete data, or if an authorizer is configured. The internal principal NODE
 * and routine work, such as a group member's offset commits, are not logged.
 */

import type { Logger } from "../../../common/core/logger.ts";
import { outcomeOf } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { offsetCommit } from "../../../common/protocol/messages/08_offset_commit.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import type { Api, Decoded, Encodable } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import {
  ANONYMOUS,
  impersonatorOf,
  NODE,
  type Principal,
  principalText,
} from "../../../common/security/principal.ts";
import { isSluiceClient } from "../connection/connection_activity.ts";
import { type ConnectionInfo, type Handler, isFromNode, type RequestContext } from "../handlers.ts";
import type { Access, Asker } from "./access.ts";

/** A request with more resources continues on further lines. */
const NAMES_PER_LINE = 100;
const MAX_NAME_LENGTH = 600;
const MAX_VALUES_LENGTH = 8_000;

/** The metadata that a line of the audit log needs. */
export interface AuditMetadata {
  topicName(id: string): string | undefined;
  configs(resourceType: number, name: string): ReadonlyMap<string, string> | undefined;
}

/** How the requests of an API are audited. `before` is the metadata at the start of a request. */
export interface Audit<
  A extends Api = Api,
  Request = Decoded<A["request"]>,
  Response = Encodable<A["response"]>,
> {
  /** For an API that also carries the routine work of clients: whether a request is an administrative change. */
  isChange?(request: Request): boolean;
  /** Whether the requests delete records or committed offsets. */
  readonly deletesData?: true;
  /** Whether brokers send the requests too, to end transactions, or to import offsets and trims. */
  readonly isRoutineOfBrokers?: true;
  /** Lists the resources that a request has changed. */
  resources(request: Request, response: Response, before: AuditMetadata): readonly string[];
  /** Lists the old and new values, without secrets. */
  values?(request: Request, response: Response, before: AuditMetadata): readonly string[];
}

interface AuditedApi {
  readonly api: Api;
  readonly audit?: Audit | undefined;
}

interface AuditParts {
  readonly logger: Logger;
  metadata(): AuditMetadata;
}

export class AuditLog {
  readonly #access: Access;
  readonly #parts: AuditParts;
  /** The group of the last logged commit on each connection, except those of the Sluice client. */
  readonly #committedGroups = new WeakMap<ConnectionInfo, string>();

  constructor(access: Access, parts: AuditParts) {
    this.#access = access;
    this.#parts = parts;
  }

  /** Wraps a handler so that its changes are logged. */
  watched(entry: Handler, audit: Audit | undefined): Handler {
    if (audit === undefined) return entry;
    const { api, handle } = entry;
    const declared = { api, audit };
    function* handleAndLog(request: object, context: RequestContext, log: (response: unknown) => void) {
      const response = yield* outcomeOf(handle(request, context));
      log(response);
      return response;
    }
    return {
      ...entry,
      handle: (request, context) => {
        const log = this.#isRoutine(declared, request, context)
          ? null
          : this.begin(context, declared, request);
        if (log === null) return handle(request, context);
        return handleAndLog(request, context, (response) => {
          if (log(response) && api === offsetCommit) this.#onCommit(context.connection, request.groupId);
        });
      },
    };
  }

  /**
   * Call this before a request is executed. Returns null if the request needs no line. Otherwise returns a function
   * that takes the response, logs its changes, and returns whether there were any.
   */
  begin(asker: Asker, { api, audit }: AuditedApi, request: object): ((response: unknown) => boolean) | null {
    if (
      audit === undefined || !this.#isAudited(asker, audit) || audit.isChange?.(request as never) === false
    ) {
      return null;
    }
    if ("validateOnly" in request && request.validateOnly === true) return null;
    const before = this.#parts.metadata();
    return (response) => {
      const change = [request as never, response as never, before] as const;
      const names = audit.resources(...change);
      this.#write(asker, api.name, { names, values: audit.values?.(...change) ?? [] });
      return names.length > 0;
    };
  }

  /** Logs a change. Use it directly for a change that a request's API and response do not describe. */
  note(asker: Asker, request: string, names: readonly string[]): void {
    if (this.#isAudited(asker)) this.#write(asker, request, { names, values: [] });
  }

  #write(
    asker: Asker,
    request: string,
    { names, values }: Record<"names" | "values", readonly string[]>,
  ): void {
    const { principal, remote } = asker.connection;
    const { viaHost, forwardedBy } = principal;
    const via = impersonatorOf(principal);
    for (let at = 0; at < names.length; at += NAMES_PER_LINE) {
      this.#parts.logger.info("a client changed the cluster", {
        client: principalText(principal),
        host: remote.host,
        request,
        what: names.slice(at, at + NAMES_PER_LINE).map((name) => name.slice(0, MAX_NAME_LENGTH)).join(", "),
        ...at === 0 && values.length > 0 && { changes: values.join("; ").slice(0, MAX_VALUES_LENGTH) },
        ...via !== undefined && { via: principalText(via), viaHost },
        ...isAuthenticated(forwardedBy) && { forwardedBy: principalText(forwardedBy) },
      });
    }
  }

  #isAudited({ connection: { principal } }: Asker, audit?: Audit): boolean {
    if (principal === NODE) return false;
    return this.#access.isRestricted || audit?.deletesData === true ||
      [principal, principal.via, principal.forwardedBy].some(isAuthenticated);
  }

  /** Whether a request is the regular work of a client or a broker, which looks like that of an administrator. */
  #isRoutine(
    { api, audit }: AuditedApi,
    request: { readonly groupId?: string },
    { connection }: RequestContext,
  ): boolean {
    if (
      audit?.isRoutineOfBrokers && isFromNode(connection) &&
      this.#access.has({ connection }, ClusterPermission.CLUSTER_ACTION)
    ) return true;
    // Some stream processors start a new transactional producer for each checkpoint.
    if (api === initProducerId) return !isSluiceClient(connection);
    return api === offsetCommit && this.#committedGroups.get(connection) === request.groupId;
  }

  /** A consumer that assigns its own partitions commits every few seconds, so only its first commit is logged. */
  #onCommit(connection: ConnectionInfo, groupId: string): void {
    if (!isSluiceClient(connection)) this.#committedGroups.set(connection, groupId);
  }
}

function isAuthenticated(principal: Principal | undefined): principal is Principal {
  return principal !== undefined && principal !== NODE && principal.name !== ANONYMOUS.name;
}

interface Outcome {
  readonly errorCode?: number | undefined;
}

/** The names of the items that succeeded. */
export function succeeded<T extends Outcome>(
  items: readonly T[],
  nameOf: (item: T, index: number) => unknown,
): string[] {
  return items.flatMap((item, index) =>
    item.errorCode === ErrorCode.NONE ? [String(nameOf(item, index))] : []
  );
}

/** A topic in a response. APIs have different names for the same field, and a refused topic may have none. */
interface TopicOutcomes {
  readonly name?: string | undefined;
  readonly topicName?: string | undefined;
  readonly topicId?: string | undefined;
  readonly partitions: readonly (Outcome & { readonly partitionIndex: number })[];
}

/** Lists the partitions that succeeded, each as `topic-partition`. */
export function succeededPartitions(
  topics: readonly TopicOutcomes[] | undefined,
  metadata: AuditMetadata,
): string[] {
  return (topics ?? []).flatMap(({ name, topicName, topicId, partitions }) =>
    succeeded(
      partitions,
      (one) => `${name || topicName || metadata.topicName(topicId!)}-${one.partitionIndex}`,
    )
  );
}

export function succeededOffsets(
  groupId: string,
  topics: readonly TopicOutcomes[] | undefined,
  metadata: AuditMetadata,
): string[] {
  return succeededPartitions(topics, metadata).map((partition) => `${partition} of ${groupId}`);
}
