/**
 * Authorizes the requests of an HTTP user for a broker that does not do so: Apache Kafka, which lacks the Impersonate
 * API, or a broker that refuses it to this node. That broker executes each request with the permissions of this node.
 *
 * With an authorizer, a request that has a rule in local_rules.ts is checked here, and its response is filtered. Other
 * requests need no particular broker, so they go to this node's own. A controller-only node has none, and forwards them
 * only for users who may act as a node.
 */

import type { ClusterOptions } from "../../../client/cluster.ts";
import { ClientConnection, type Send } from "../../../client/connection/connection.ts";
import { UnreachableError } from "../../../client/errors.ts";
import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { lookupsOf, type MetadataImage } from "../../../common/metadata/image.ts";
import { MEMORY_HOST } from "../../../common/platform/network/compose_networks.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Api, Decoded, Encodable, Message } from "../../../common/protocol/schema.ts";
import type { Access, Asker } from "../../../engine/server/access/access.ts";
import type { AuditLog } from "../../../engine/server/access/audit_log.ts";
import { Permissions, ruleFor } from "./local_rules.ts";
import { APIS } from "../../features.ts";

interface LocalAuthorization {
  readonly asker: Asker;
  /** Returns the authorizer with the newest ACLs. */
  access(): Access;
  readonly audit: AuditLog;
  image(): MetadataImage;
  /** The options of a client with the user's identity. It bootstraps from this node's broker, if there is one. */
  readonly clientOptions: ClusterOptions;
}

export function authorizedSend(send: Send, parts: LocalAuthorization): Send {
  const { asker, audit, clientOptions } = parts;
  const ownBroker = clientOptions.bootstrap.find(({ host }) => host === MEMORY_HOST);

  const sendAndAudit: Send = async (api, request, options) => {
    const log = audit.begin(asker, APIS.get<Api>(api), request as object);
    const response = await send(api, request, options);
    log?.(response);
    return response;
  };

  const sendToOwnBroker: Send = async (api, request, options) => {
    if (ownBroker === undefined) {
      // A controller has no broker of its own. It serves only users who may act as a node anyway.
      if (parts.access().allowsImpersonation(asker)) return await sendAndAudit(api, request, options);
      throw new UnreachableError(
        "the brokers cannot authorize HTTP requests of a controller until they are upgraded; use a broker's HTTP port",
      );
    }
    const connection = await ClientConnection.open(ownBroker, clientOptions);
    return await connection.send(api, request, options).finally(() => connection.close());
  };

  return async <A extends Api>(api: A, request: Encodable<A["request"]>, options: Parameters<Send>[2]) => {
    const access = parts.access();
    if (!access.isRestricted) return await sendAndAudit(api, request, options);
    const received = asReceived<A["request"]>(api.request, options.version, request);
    const rule = ruleFor(api, received);
    if (rule === undefined) return await sendToOwnBroker(api, request, options);
    const user = new Permissions(access, asker, lookupsOf(parts.image()).topicName);
    const refusal = (errorCode: number) =>
      asReceived<A["response"]>(
        api.response,
        options.version,
        APIS.refusalOf(api, received, { errorCode, errorMessage: null }),
      );
    const errorCode = rule.check?.(received, user) ?? ErrorCode.NONE;
    if (errorCode !== ErrorCode.NONE) return refusal(errorCode);
    const response = await sendAndAudit(api, request, options);
    rule.audit?.(received, response, { user, note: (names) => audit.note(asker, api.name, names) });
    const lateCode = rule.checkResponse?.(response, user) ?? ErrorCode.NONE;
    if (lateCode !== ErrorCode.NONE) return refusal(lateCode);
    return rule.filter === undefined ? response : { ...response, ...rule.filter(response, user) };
  };
}

/** Returns a message as its receiver decodes it: with defaults, and only with the fields of its version. */
function asReceived<M extends Message>(message: M, version: number, value: Encodable<M>): Decoded<M> {
  const codec = codecOf(message, version);
  const writer = new ByteWriter(512);
  codec.encode(writer, value);
  return codec.decode(new ByteReader(writer.written));
}
