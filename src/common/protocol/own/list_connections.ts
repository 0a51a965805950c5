/**
 * ListConnections (1001) is a Sluice API that Kafka does not have. It lists the open client connections of one broker.
 * ApiVersions advertises this API only to Sluice's own clients.
 */

import {
  api,
  array,
  bool,
  type Decoded,
  float64,
  int16,
  int32,
  int64,
  message,
  string,
  struct,
} from "../schema.ts";

const listConnectionsRequest = message("ListConnectionsRequest", {
  versions: "0",
  flexible: "0+",
  fields: {
    onlyThrottled: bool("0+", { default: false, tag: 0 }),
    withMetrics: bool("0+", { default: false, tag: 1 }),
  },
});

const listConnectionsResponse = message("ListConnectionsResponse", {
  versions: "0",
  flexible: "0+",
  fields: {
    errorCode: int16("0+"),
    connections: array("0+", {
      listener: string("0+"),
      host: string("0+"),
      port: int32("0+"),
      /** Null until the client has authenticated. */
      user: string("0+", { nullable: "0+" }),
      clientId: string("0+", { nullable: "0+" }),
      /** The name and version that the client gave in ApiVersions (KIP-511). */
      software: string("0+", { nullable: "0+" }),
      lastApi: string("0+", { nullable: "0+" }),
      openMs: int64("0+"),
      idleMs: int64("0+"),
      requests: int64("0+"),
      receivedBytes: int64("0+"),
      sentBytes: int64("0+"),
      /** Whether a quota delays the connection, or did so in the last seconds. */
      isThrottled: bool("0+", { default: false, tag: 0 }),
      /** With `withMetrics`: the last metrics that the client has pushed on this connection (KIP-714). */
      metrics: array(
        "0+",
        {
          name: string("0+"),
          attributes: string("0+"),
          value: float64("0+"),
          isCounter: bool("0+", { default: false, tag: 0 }),
          /** The client's instance id, which is the same at all brokers. Empty from an older broker. */
          instanceId: string("0+", { default: "", tag: 1 }),
          /** The time since the push. */
          ageMs: int64("0+", { default: 0, tag: 2 }),
        },
        { tag: 1 },
      ),
      /** The authenticated user who impersonates `user`, and that user's real address. */
      via: struct(
        "0+",
        { user: string("0+"), host: string("0+") },
        { nullable: "0+", default: null, tag: 2 },
      ),
    }),
    /** The users that this broker authenticates as to other nodes. Empty if it is the only node. */
    nodeUsers: array(
      "0+",
      {
        name: string("0+"),
        /** Whether the broker depends on the user's SCRAM credentials. */
        needsPassword: bool("0+"),
        /** Whether the broker depends on ACLs, and its `allow.everyone.if.no.acl.found`. */
        needsAcls: bool("0+"),
        allowsUnruled: bool("0+"),
      },
      { tag: 0 },
    ),
  },
});

export const listConnections = api(1001, "ListConnections", listConnectionsRequest, listConnectionsResponse);

export type NodeUser = Decoded<typeof listConnectionsResponse>["nodeUsers"][number];

/** The log and `sluice doctor` report a client id with this many connections from one host to one broker. */
export const MANY_OPEN_CONNECTIONS = 100;
export const MANY_CONNECTIONS_ADVICE =
  "unless many processes share this client id and host, the application may create producers or consumers " +
  "without closing them, and should reuse one";
