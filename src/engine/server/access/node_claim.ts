/** Reads from the first request of a connection whether it claims to come from a node. The claim is not verified here. */

import type { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { codecOf, isFlexible } from "../../../common/protocol/codec.ts";
import { requestHeader } from "../../../common/protocol/header.ts";
import { apiVersions } from "../../../common/protocol/messages/18_api_versions.ts";
import { inRange } from "../../../common/protocol/versions.ts";
import { incarnationIdOf } from "../../../common/security/node_secret.ts";
import type { ConnectionInfo } from "../handlers.ts";

export type NodeClaim =
  /** The client knows the secret of this incarnation id. */
  | { readonly kind: "secret"; readonly incarnationId: Uuid }
  /** The client has no secret, but has a client id of this broker. */
  | { readonly kind: "name"; readonly brokerId: number };

export type VerifyNodeClaim = (
  claim: NodeClaim,
  connection: Pick<ConnectionInfo, "listener" | "principal">,
) => boolean;

/** The client ids of Apache Kafka brokers, which have no secret. */
const BROKER_CLIENT_ID = /^broker-(\d+)-(fetcher-\d+|txn-marker-sender)$/;
/** The ApiVersions request of a node is much shorter. */
const MAX_REQUEST_BYTES = 1_024;

/** Returns null if the request makes no claim. The position of `frame` does not change. */
export function nodeClaimOf(frame: ByteReader): NodeClaim | null {
  const { position } = frame;
  try {
    const { requestApiKey, requestApiVersion, clientId } = codecOf(requestHeader, 1).decode(frame);
    const secret = requestApiKey === apiVersions.key ? readSecret(frame, requestApiVersion) : "";
    if (secret !== "") return { kind: "secret", incarnationId: incarnationIdOf(secret) };
    const brokerId = BROKER_CLIENT_ID.exec(clientId ?? "")?.[1];
    return brokerId === undefined ? null : { kind: "name", brokerId: Number(brokerId) };
  } catch (error) {
    // The dispatcher reads the request again, and reports why it is invalid.
    if (error instanceof DecodeError) return null;
    throw error;
  } finally {
    frame.position = position;
  }
}

function readSecret(frame: ByteReader, version: number): string {
  const { request } = apiVersions;
  const hasField = inRange(version, request.versions) && isFlexible(request, version);
  if (!hasField || frame.remaining > MAX_REQUEST_BYTES) return "";
  frame.skipTaggedFields();
  return codecOf(request, version).decode(frame).nodeSecret;
}
