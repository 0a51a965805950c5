/**
 * The audit log: a line in the node's log for each administrative request that changed something, with the principal,
 * the request and the resources. It has no rate limit, because a flood of changes could otherwise hide one. Requests of
 * anonymous clients are logged only if they delete data, or if an authorizer is configured. The internal principal NODE
 * and routine work, such as a group member's offset commits, are not logged.
 */

import type { Logger } from "../../../common/core/logger.ts";
import { outcomeOf } from "../../../common/core/work/steps.ts";
import { offsetCommit } from "../../../common/protocol/messages/08_offset_commit.ts";
import { deleteRecords } from "../../../common/protocol/messages/21_delete_records.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { writeTxnMarkers } from "../../../common/protocol/messages/27_write_txn_markers.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { ANONYMOUS, impersonatorOf, NODE, type Principal, principalText } from "../../../common/security/principal.ts";
import { type ConnectionInfo, type Handler, isFromNode, type RequestContext } from "../handlers.ts";
import { isSluiceClient } from "../connection/connection_activity.ts";
import type { Access, Asker } from "./access.ts";
import { type AuditMetadata, CHANGED_RESOURCES, changedValues, IS_CHANGE } from "./audited_changes.ts";
import { alterShareGroupOffsets } from "../../../common/protocol/messages/91_alter_share_group_offsets.ts";

/** A request with more resources continues on further lines. */
const NAMES_PER_LINE = 100;
const MAX_NAME_LENGTH = 600;
const MAX_VALUES_LENGTH = 8_000;

/** Brokers send these requests to end transactions, and to copy the offsets and trims of mirrors. */
const BROKER_APIS: ReadonlySet<Api> = new Set<Api>([
  writeTxnMarkers,
  offsetCommit,
  alterShareGroupOffsets,
  deleteRecords,
]);

/** The requests that delete records or committed offsets. */
const DELETIONS: ReadonlySet<string> = new Set([
  "DeleteTopics",
  "DeleteRecords",
  "DeleteGroups",
  "OffsetDelete",
  "DeleteShareGroupOffsets",
]);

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
  watched(entry: Handler): Handler {
    const { api, handle } = entry;
    if (CHANGED_RESOURCES[api.key] === undefined) return entry;
    function* handleAndLog(request: object, context: RequestContext, log: (response: unknown) => void) {
      const response = yield* outcomeOf(handle(request, context));
      log(response);
      return response;
    }
    return {
      ...entry,
      handle: (request, context) => {
        const log = this.#isRoutine(api, request, context) ? null : this.begin(context, api, request);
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
  begin(asker: Asker, api: Api, request: object): ((response: unknown) => boolean) | null {
    const changed = CHANGED_RESOURCES[api.key];
    if (
      changed === undefined || !this.#isAudited(asker, api.name) || IS_CHANGE[api.key]?.(request) === false
    ) {
      return null;
    }
    if ("validateOnly" in request && request.validateOnly === true) return null;
    const before = this.#parts.metadata();
    return (response) => {
      const names = changed(request, response, before);
      this.note(asker, api.name, names, changedValues(api.key, request, response, before));
      return names.length > 0;
    };
  }

  /** Logs a change. Use it directly for a change that a request's API and response do not describe. */
  note(asker: Asker, request: string, names: readonly string[], values: readonly string[] = []): void {
    if (!this.#isAudited(asker, request)) return;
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

  #isAudited({ connection: { principal } }: Asker, request: string): boolean {
    if (principal === NODE) return false;
    return this.#access.isRestricted || DELETIONS.has(request) ||
      [principal, principal.via, principal.forwardedBy].some(isAuthenticated);
  }

  /** Whether a request is the regular work of a client or a broker, which looks like that of an administrator. */
  #isRoutine(
    api: Api,
    request: { readonly groupId?: string },
    { connection }: RequestContext,
  ): boolean {
    if (
      BROKER_APIS.has(api) && isFromNode(connection) &&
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
