/** The permissions of the users of a node's HTTP server, and the Kafka clients that act for them. */

import type { ClusterOptions } from "../../client/cluster.ts";
import type { Send } from "../../client/connection/connection.ts";
import type { Need } from "../../tools/http/login/needs.ts";
import { lookupsOf } from "../../common/metadata/lookups.ts";
import type { Client } from "../../common/security/acl/authorizer.ts";
import { ResourceType } from "../../common/security/acl/names.ts";
import { TopicPermission } from "../../common/security/acl/permissions.ts";
import { NODE } from "../../common/security/principal.ts";
import { Access } from "../../engine/server/access/access.ts";
import { AuditLog } from "../../engine/server/access/audit_log.ts";
import type { NodeContext } from "../node_context.ts";

/** The permissions on a topic that include DESCRIBE. */
const DESCRIBING = (["DESCRIBE", "READ", "WRITE", "DELETE", "ALTER"] as const).map((name) =>
  TopicPermission[name]
);

/** The client id for which quotas count the work of an HTTP request. */
export const REST_CLIENT_ID = "sluice-rest";

export class HttpUsers {
  readonly audit: AuditLog;
  readonly #context: NodeContext;
  readonly #access: Access;

  constructor(context: NodeContext) {
    const { options, logger, platform } = context;
    this.#context = context;
    this.#access = new Access(options.config, { logger, clock: platform.clock });
    this.audit = new AuditLog(this.#access, { logger, metadata: () => lookupsOf(context.image()) });
  }

  /** The authorizer with the newest ACLs. */
  get access(): Access {
    this.#access.useAcls(this.#context.image().acls);
    return this.#access;
  }

  /** Whether a client has a permission. `allows` logs a denial, and `has` does not. */
  check(how: "allows" | "has", connection: Client, { permission, name, orAnyTopic }: Need): boolean {
    const { access } = this;
    if (!access.isRestricted) return true;
    const asker = { connection };
    const topics = () => [...this.#context.image().topics.byName.keys()];
    if (orAnyTopic && DESCRIBING.some((one) => access.hasAny(asker, one))) return true;
    return name === null && permission.resourceType === ResourceType.TOPIC
      ? topics().every((topic) => access[how](asker, permission, topic))
      : access[how](asker, permission, name ?? undefined);
  }

  /** The options of a Kafka client whose connections all have the identity of an HTTP client. */
  clientOptions({ principal, remote }: Client): ClusterOptions {
    const authorizeLocally = async (send: Send) => {
      const { authorizedSend } = await import("./local_authorization/authorized_send.ts");
      return authorizedSend(send, {
        asker: { connection: { principal: { ...principal, via: NODE }, remote } },
        access: () => this.access,
        audit: this.audit,
        image: () => this.#context.image(),
        clientOptions: options,
      });
    };
    const options: ClusterOptions = {
      ...this.#context.clients.options(REST_CLIENT_ID),
      localTopic: (name) => this.#context.image().topics.byName.get(name),
      impersonation: { user: principal.name, host: remote.host, authorizeLocally },
    };
    return options;
  }
}
