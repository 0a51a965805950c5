/**
 * A valid request for each HTTP endpoint. An endpoint without an entry gets a request without a query and with an empty
 * body, and must succeed with exactly the permissions that it declares.
 */

import {
  ClusterPermission,
  GroupPermission,
  type Permission,
  TopicPermission,
  TransactionPermission,
} from "../../../src/common/security/acl/permissions.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
} from "../../../src/common/protocol/records/stream_applications.ts";
import { deployment, storeApplications } from "../../../src/client/stream_applications.ts";
import { setThrottle } from "../../../src/client/admin/moves/throttle.ts";
import { openTransaction } from "../open_transaction.ts";
import type { Grant, SecuredNodes } from "./secured_nodes.ts";

export interface Sample {
  readonly query?: string;
  /** Queries with which the route sends other Kafka requests, or none. They need the same permissions. */
  readonly otherQueries?: readonly string[];
  readonly body?: object;
  /** Values for the parameters of the path. The default is the name of the sample's own topic and group. */
  readonly params?: Readonly<Record<string, string>>;
  /** The permissions that the request needs besides the declared ones. */
  readonly needs?: readonly Grant[];
  /** The declared permissions without which the response leaves something out, instead of being refused. */
  readonly filtersBy?: readonly Permission[];
  /** The status with all permissions, if it is not a success. */
  readonly status?: number;
  /** The number of lines in the audit log. The default is 0 for GET, and 1 for other methods. */
  readonly lines?: number | "some";
  /** Whether the request consists of several changes, and makes the allowed ones before it is refused. */
  readonly stopsPartway?: boolean;
}

type SampleNodes = Pick<SecuredNodes, "admin" | "source" | "wire" | "cluster">;

/** Prepares a request. A topic with one record and a group with a committed offset are both called `name`. */
type Prepare = (name: string, nodes: SampleNodes) => Sample | Promise<Sample>;

const configs = (name: string, value: unknown): Prepare => () => ({ body: { configs: { [name]: value } } });

const member =
  (body: (registered: Record<string, unknown>) => object): Prepare => async (name, { admin }) => ({
    body: body(await admin.done("POST", `/consumer-groups/${name}/register`, { topics: [name] })),
    lines: 0,
  });

/** Creates a share group with one job and one dead-letter record. */
async function queue(name: string, { admin }: SampleNodes) {
  const group = `${name}-workers`;
  const deadLetters = `dlq.${name}`;
  await admin.done("POST", `/topics/${deadLetters}`, {
    configs: { "errors.deadletterqueue.group.enable": true },
  });
  await admin.done("PATCH", `/consumer-groups/${group}/configs`, {
    configs: { "errors.deadletterqueue.topic.name": deadLetters },
  });
  await admin.done("POST", `/consumer-groups/${group}/reset`, {
    to: "earliest",
    topics: [{ topic: name }],
    share: true,
  });
  const headers = Object.entries({ topic: name, partition: "0", offset: "0", group })
    .map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }));
  await admin.done("POST", `/topics/${deadLetters}/produce`, { value: "job", headers });
  return { group, deadLetters };
}

const jobChange: Prepare = async (name, nodes) => ({
  params: await queue(name, nodes),
  body: { topic: name, partition: 0, offset: 0 },
  needs: [[TopicPermission.READ, name]],
});

const existingUser = (sample: Sample): Prepare => async (name, { admin }) => {
  await admin.done("POST", `/users/${name}`, { password: "first" });
  return sample;
};

/** The mirror skips the source's only topic, whose name therefore appears in its status. */
const existingMirror = (sample: Sample = {}): Prepare => async (name, { admin, source }) => {
  await admin.done("POST", "/mirrors", { mirror: name, source });
  return sample;
};

const transaction: Prepare = async (name, { wire }) => {
  await openTransaction(wire, name, { transactionalId: name });
  return {};
};

const hangingTransaction = (sample: Sample): Prepare => async (name, { wire }) => {
  await openTransaction(wire, name, { transactionalId: null, timestamp: Date.now() - 3_600_000 });
  return sample;
};

const applicationChange: Prepare = async (name, { cluster }) => {
  await storeApplications(cluster, deployment(name, "", {}));
  return { needs: [[TopicPermission.READ, APPLICATIONS_TOPIC], [TopicPermission.WRITE, APPLICATIONS_TOPIC]] };
};

const acl = (user: string) => ({ user, operations: ["read"], resources: ["topic:other"] });
const quota = (user: string) => ({ user, limits: { producer_byte_rate: 1_000_000 } });
/** A user has a credential for each of the two SCRAM mechanisms, and each is changed by a request of its own. */
const CREDENTIALS = 2;
/** The test controls send a request to each broker. */
const BROKERS = 2;
const HARMLESS_FAULT = { api: "produce", clientId: "nobody", delayMs: 1 };

export const SAMPLES: Readonly<Record<string, Prepare>> = {
  "POST /topics/{topic}": (name) => ({ params: { topic: `${name}-new` } }),
  "PATCH /topics/{topic}": () => ({ body: { partitions: 2, configs: { "retention.ms": -1 } }, lines: 2 }),
  "POST /topics/{topic}/clone": (name) => ({
    body: { to: `${name}-new` },
    needs: [[TopicPermission.CREATE, `${name}-new`]],
  }),
  "POST /topics/{topic}/trim": () => ({ body: { before: "latest" } }),
  "POST /deleted-topics/{topic}/undelete": async (name, { admin }) => {
    await admin.done("DELETE", `/topics/${name}`);
    return { needs: [[GroupPermission.READ, name]], lines: "some" };
  },
  "DELETE /deleted-topics/{topic}": async (name, { admin }) => {
    await admin.done("DELETE", `/topics/${name}`);
    return { lines: "some" };
  },
  "PATCH /topics/{topic}/configs": configs("retention.ms", -1),
  "POST /topics/{topic}/produce": () => ({ body: { value: 1 }, otherQueries: ["acks=0"], lines: 0 }),
  "POST /transactions": (name) => ({
    body: { topics: { [name]: [{ value: 1 }] } },
    needs: [[TopicPermission.WRITE, name], [ClusterPermission.ALTER]],
    lines: 0,
  }),
  "GET /topics/{topic}/partitions/{partition}/consume": () => ({ otherQueries: ["offset=latest"] }),
  "GET /topics/{topic}/records": () => ({ otherQueries: ["from=latest"] }),
  "GET /topics/{topic}/stream": () => ({ query: "from=earliest&limit=1" }),

  "POST /consumer-groups/{group}/reset": (name) => ({
    body: { to: "latest", topics: [{ topic: name }] },
    needs: [[TopicPermission.READ, name]],
  }),
  "PATCH /consumer-groups/{group}/configs": configs("consumer.session.timeout.ms", 50_000),
  "POST /consumer-groups/{group}/register": (name) => ({
    body: { topics: [name] },
    needs: [[TopicPermission.DESCRIBE, name]],
    lines: 0,
  }),
  "POST /consumer-groups/{group}/heartbeat": member(({ memberId, generationId }) => ({
    memberId,
    generationId,
  })),
  "POST /consumer-groups/{group}/leave": member(({ memberId }) => ({ memberId })),
  "POST /consumer-groups/{group}/topics/{topic}/partitions/{partition}/commit": () => ({
    body: { offset: 1 },
  }),
  "POST /consumer-groups/{group}/jobs/cancel": jobChange,
  "POST /consumer-groups/{group}/jobs/run": jobChange,
  "GET /consumer-groups/{group}/jobs": async (name, nodes) => {
    const { group, deadLetters } = await queue(name, nodes);
    return {
      params: { group },
      needs: [
        [TopicPermission.READ, name],
        [TopicPermission.READ, deadLetters],
        [GroupPermission.DESCRIBE, `${group}.redrive`],
      ],
    };
  },
  "POST /consumer-groups/{group}/redrive": async (name, nodes) => {
    const { group, deadLetters } = await queue(name, nodes);
    return {
      params: { group },
      needs: [
        [TopicPermission.READ, name],
        [TopicPermission.WRITE, name],
        [TopicPermission.READ, deadLetters],
        [GroupPermission.READ, `${group}.redrive`],
        [TransactionPermission.WRITE, `${group}.redrive`],
      ],
      stopsPartway: true,
    };
  },

  "GET /cluster/findings": () => ({ filtersBy: [TopicPermission.DESCRIBE] }),
  "GET /cluster/status": () => ({ filtersBy: [TopicPermission.DESCRIBE] }),
  "POST /admin/rebalance": (name) => ({ body: { moves: [{ topic: name, partition: 0, to: [2] }] } }),
  "POST /admin/reassignments/cancel": (name) => ({
    body: { partitions: [{ topic: name, partition: 0 }] },
    status: 409,
    lines: 0,
  }),
  "GET /admin/leftover-throttles": () => ({
    filtersBy: [TopicPermission.DESCRIBE, TopicPermission.DESCRIBE_CONFIGS],
  }),
  "DELETE /admin/leftover-throttles": async (name, { admin, cluster }) => {
    await admin.done("DELETE", "/admin/leftover-throttles");
    await setThrottle(cluster, [{ topic: name, partition: 0, sources: [1], adding: [2] }], 1_000_000);
    // The attempt without ALTER_CONFIGS on the cluster has already removed the throttle of the topic.
    return {
      filtersBy: [TopicPermission.DESCRIBE, TopicPermission.DESCRIBE_CONFIGS, TopicPermission.ALTER_CONFIGS],
      lines: "some",
      stopsPartway: true,
    };
  },
  "POST /brokers/{broker}/drain": () => ({
    params: { broker: "2" },
    body: { fewerReplicas: true },
    lines: 2,
    stopsPartway: true,
  }),
  "POST /brokers/{broker}/drain/cancel": () => ({ params: { broker: "2" } }),
  "PATCH /brokers/{broker}/configs": configs("log.roll.ms", 86_400_000),
  "PATCH /cluster/configs": configs("log.roll.ms", 86_400_000),
  "DELETE /cluster/telemetry/{name}": async (name, { admin }) => {
    await admin.done("POST", `/cluster/telemetry/${name}`, {});
    return {};
  },

  "POST /users/{user}": () => ({ body: { password: "first" }, lines: CREDENTIALS }),
  "PATCH /users/{user}": existingUser({ body: { password: "second" }, lines: CREDENTIALS }),
  "DELETE /users/{user}": existingUser({ lines: CREDENTIALS }),
  "GET /acls": () => ({ query: "user=nobody" }),
  "GET /acls/decisions": () => ({ query: "user=nobody" }),
  "POST /acls": (name) => ({ body: acl(name) }),
  "DELETE /acls": async (name, { admin }) => {
    await admin.done("POST", "/acls", acl(name));
    return { query: `user=${name}&operations=read&resources=topic:other` };
  },
  "PATCH /quotas": (name) => ({ body: quota(name) }),
  "DELETE /quotas": async (name, { admin }) => {
    await admin.done("PATCH", "/quotas", quota(name));
    return { query: `user=${name}` };
  },

  "GET /transactions/{transactionalId}": transaction,
  "POST /transactions/{transactionalId}/abort": transaction,
  "GET /cluster/hanging-transactions": () => ({ filtersBy: [TopicPermission.READ] }),
  "POST /cluster/hanging-transactions/abort": hangingTransaction({ filtersBy: [TopicPermission.READ] }),

  "GET /programs": () => ({ needs: [[TopicPermission.READ, APPLICATIONS_TOPIC]] }),
  "GET /programs/{program}/logs": () => ({ needs: [[TopicPermission.READ, APPLICATION_LOGS_TOPIC]] }),
  "POST /programs/{program}/pause": applicationChange,
  "POST /programs/{program}/resume": applicationChange,
  "DELETE /programs/{program}": applicationChange,
  "GET /streams/{application}/stores/{store}": (name) => ({
    needs: [[TopicPermission.DESCRIBE, `${name}-sluice-queries`]],
    status: 404,
  }),

  "POST /mirrors": (name, { source }) => ({ body: { mirror: name, source } }),
  "GET /mirrors": existingMirror(),
  "GET /mirrors/{mirror}": existingMirror(),
  "GET /mirrors/{mirror}/verify": existingMirror(),
  "PATCH /mirrors/{mirror}": existingMirror({ body: { rate: 1_000 } }),
  "POST /mirrors/{mirror}/pause": existingMirror(),
  "POST /mirrors/{mirror}/resume": existingMirror(),
  "POST /mirrors/{mirror}/promote": existingMirror({ body: { force: true }, lines: 2 }),
  "DELETE /mirrors/{mirror}": existingMirror({ lines: 3 }),

  "POST /faults": () => ({ body: HARMLESS_FAULT, lines: BROKERS }),
  "DELETE /faults/{id}": async (_, { admin }) => ({
    params: { id: (await admin.done("POST", "/faults", HARMLESS_FAULT)).id },
    lines: BROKERS,
  }),
  "DELETE /faults": async (_, { admin }) => {
    await admin.done("POST", "/faults", HARMLESS_FAULT);
    return { lines: BROKERS };
  },
  "GET /consumer-groups/{group}/wait": () => ({ query: "members=0" }),
  "POST /topics/{topic}/clean": () => ({ lines: BROKERS }),
  // The first broker deletes more than one line can list.
  "POST /cluster/reset": () => ({ lines: "some" }),

  "GET /assets/{file}": () => ({ status: 404 }),
  "GET /dashboard/manual/{page}": () => ({ params: { page: "security" } }),
};
