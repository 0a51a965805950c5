/**
 * A plain model of what cluster files describe. It reads and writes a cluster with single requests, without the plans
 * of src/tools/admin, so that it can judge them.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { ANY_ACL } from "../../src/tools/admin/access/resource.ts";
import type { Change } from "../../src/tools/admin/change.ts";
import { addAcls, listAcls, removeAcls } from "../../src/client/admin/access/acls.ts";
import { alterQuota, listQuotas } from "../../src/client/admin/access/quotas.ts";
import { deleteCredential, listUsers, setCredential } from "../../src/client/admin/access/users.ts";
import { alterConfigs, describeConfigs } from "../../src/client/admin/configs.ts";
import { createTopics, deleteTopics, growTopic, listTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import * as names from "../../src/common/security/acl/names.ts";
import { SCRAM_MECHANISMS } from "../../src/common/security/sasl/scram/scram_keys.ts";
import { becomes } from "./eventually.ts";

type Fields = Readonly<Record<string, string>>;
/** The fields of each resource, by `KIND NAME`. Names lack the prefix that keeps the runs on one cluster apart. */
export type Model = Readonly<Record<string, Fields>>;

/** Each value as brokers return it, with the ways in which a file may spell it. */
const SPELLINGS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "retention.ms": { "604800000": ["7d", "168h"], "3600000": ["1h", '"3600000"'], "-1": [] },
  "min.cleanable.dirty.ratio": { "0.5": ["0.50", ".5"], "1.0": ["1"] },
  "cleanup.policy": { "compact,delete": ["[compact, delete]", '"compact, delete"'], "delete": ["[delete]"] },
  "consumer.session.timeout.ms": { "50000": ["50s"], "55000": [] },
  "producer_byte_rate": { "1048576": ["1MiB"], "2000": [] },
  "request_percentage": { "12.5": ["12.50"] },
};

const someOf = (...fields: string[]) =>
  fc.record(
    Object.fromEntries(fields.map((name) => [name, fc.constantFrom(...Object.keys(SPELLINGS[name]!))])),
    { requiredKeys: [] },
  ) as fc.Arbitrary<Fields>;
const notEmpty = (fields: Fields) => Object.keys(fields).length > 0;
const topic = fc.tuple(
  fc.constantFrom("1", "2"),
  someOf("retention.ms", "min.cleanable.dirty.ratio", "cleanup.policy"),
)
  .map(([partitions, configs]) => ({ partitions, ...configs }));
const user = fc.constantFrom("4096", "5000").map((count) => ({
  "SCRAM-SHA-256": count,
  "SCRAM-SHA-512": count,
}));

export const models = fc.record(
  {
    "topic a": topic,
    "topic b": topic,
    "group a": someOf("consumer.session.timeout.ms").filter(notEmpty),
    "quota a": someOf("producer_byte_rate", "request_percentage").filter(notEmpty),
    "acl a": fc.constant({}),
    "acl b": fc.constant({}),
    "user a": user,
  },
  { requiredKeys: [] },
).map((model) => JSON.parse(JSON.stringify(model)) as Model);

/** Gives the topics of `model` at least the partitions that they have in `floor`, because a topic cannot lose any. */
export function grownTo(model: Model, floor: Model): Model {
  return Object.fromEntries(
    Object.entries(model).map((
      [key, fields],
    ) => [key, floor[key]?.["partitions"] === "2" ? { ...fields, partitions: "2" } : fields]),
  );
}

/** The keys of the resources that differ. */
export function differences(a: Model, b: Model): string[] {
  const text = (fields: Fields | undefined) => JSON.stringify(fields && Object.entries(fields).sort());
  return Object.keys({ ...a, ...b }).filter((key) => text(a[key]) !== text(b[key])).sort();
}

let lastMark = 0;

/** The part of a cluster whose names begin with `prefix`. */
export class ModelledCluster {
  readonly #cluster: Cluster;
  readonly #prefix: string;

  constructor(cluster: Cluster, prefix: string) {
    this.#cluster = cluster;
    this.#prefix = prefix;
  }

  /** The key in a model of the resource that a change names. */
  keyOf({ kind, name }: Pick<Change, "kind" | "name">): string {
    return `${kind} ${name.replace("user=", "").replace(this.#prefix, "")}`;
  }

  /** Writes a model as a cluster file; `pick` chooses the spelling of each value. */
  fileOf(model: Model, pick: number): string {
    const spelled = (fields: Fields) =>
      Object.entries(fields).map(([name, value]) => {
        const ways = [value.includes(",") ? `"${value}"` : value, ...SPELLINGS[name]![value]!];
        return `${name}: ${ways[pick++ % ways.length]}`;
      }).join(", ");
    const all = (kind: string, entry: (name: string, fields: Fields) => string) =>
      Object.entries(model).filter(([key]) => key.startsWith(kind))
        .map(([key, fields]) => entry(this.#prefix + key.split(" ")[1], fields)).join(", ");
    const topic = (name: string, { partitions, ...configs }: Fields) =>
      `${name}: { <<: [{ partitions: ${partitions} }, { partitions: 9 }], configs: { ${spelled(configs)} } }`;
    return [
      `topics: { ${all("topic", topic)} }`,
      `groups: { ${all("group", (name, fields) => `${name}: { configs: { ${spelled(fields)} } }`)} }`,
      `quotas: [${all("quota", (name, fields) => `{ user: ${name}, limits: { ${spelled(fields)} } }`)}]`,
      `acls: [${all("acl", (name) => `{ user: ${name}, operations: read, resources: "topic:${name}" }`)}]`,
      `users: { ${
        all("user", (name, fields) => `${name}: { password: p, iterations: ${fields["SCRAM-SHA-256"]} }`)
      } }`,
    ].join("\n");
  }

  async read(): Promise<Model> {
    await this.#catchUp();
    const cluster = this.#cluster;
    const model: Record<string, Fields> = {};
    const put = (kind: string, name: string, fields: Fields) => {
      if (name.startsWith(this.#prefix)) model[this.keyOf({ kind, name })] = fields;
    };
    const own = async (type: number, name: string) =>
      Object.fromEntries(
        (await describeConfigs(cluster, { type, name })).filter(({ source }) =>
          /^(topic|group)$/.test(source)
        )
          .map(({ name, value }) => [name, value!]),
      );
    for (const { name, partitions } of await listTopics(cluster)) {
      if (!name.startsWith(this.#prefix)) continue;
      put("topic", name, {
        partitions: `${partitions.length}`,
        ...await own(ConfigResourceType.TOPIC, name),
      });
    }
    const group = await own(ConfigResourceType.GROUP, `${this.#prefix}a`);
    if (notEmpty(group)) put("group", `${this.#prefix}a`, group);
    for (const { entity, limits } of await listQuotas(cluster, [])) {
      const fields = Object.entries(limits).map(([name, value]) => [name, `${value}`]);
      put("quota", entity[0]!.entityName ?? "", Object.fromEntries(fields));
    }
    for (const { resourceName } of await listAcls(cluster, ANY_ACL)) put("acl", resourceName, {});
    for (const { name, mechanisms } of await listUsers(cluster)) {
      put("user", name, Object.fromEntries(mechanisms.map((one) => [one.name, `${one.iterations}`])));
    }
    return model;
  }

  /** Waits until the broker knows all changes so far. One of Apache Kafka learns of them in order, but late. */
  async #catchUp(): Promise<void> {
    const [entity, mark] = [[{ entityType: "user", entityName: "the-model" }], ++lastMark];
    await alterQuota(this.#cluster, entity, new Map([["producer_byte_rate", mark]]));
    await becomes(
      async () => (await listQuotas(this.#cluster, entity))[0]?.limits["producer_byte_rate"],
      mark,
    );
  }

  /** Makes the cluster as the model says, behind the back of every plan. */
  async write(model: Model): Promise<void> {
    const before = await this.read();
    for (const key of differences(before, model)) {
      const [kind, name] = key.split(" ") as [string, string];
      await this.#writeOne(kind, this.#prefix + name, [before[key], model[key]]);
    }
    assert.deepEqual(await this.read(), model);
  }

  async #writeOne(kind: string, name: string, [before, after]: (Fields | undefined)[]): Promise<void> {
    const cluster = this.#cluster;
    const changes = Object.keys({ ...before, ...after }).filter((field) => field !== "partitions")
      .map((field) => ({ name: field, value: after?.[field] ?? null }));
    if (kind === "topic") {
      if (after === undefined) return void await deleteTopics(cluster, [name]);
      const partitions = Number(after["partitions"]);
      if (!before) await createTopics(cluster, [{ name, partitions, replicationFactor: 1, configs: [] }]);
      else if (before["partitions"] !== after["partitions"]) await growTopic(cluster, name, partitions);
      await alterConfigs(cluster, { type: ConfigResourceType.TOPIC, name }, changes);
    } else if (kind === "group") {
      await alterConfigs(cluster, { type: ConfigResourceType.GROUP, name }, changes);
    } else if (kind === "quota") {
      const limits = new Map(changes.map(({ name, value }) => [name, value === null ? null : Number(value)]));
      await alterQuota(cluster, [{ entityType: "user", entityName: name }], limits);
    } else if (kind === "acl") {
      await (after ? addAcls : removeAcls)(cluster, [{
        resourceType: names.ResourceType.TOPIC,
        resourceName: name,
        patternType: names.PatternType.LITERAL,
        principal: `User:${name}`,
        host: "*",
        operation: names.AclOperation.READ,
        permissionType: names.PermissionType.ALLOW,
      }]);
    } else {
      for (const mechanism of SCRAM_MECHANISMS.filter((one) => before?.[one.name] !== after?.[one.name])) {
        const iterations = Number(after?.[mechanism.name]);
        await (after
          ? setCredential(cluster, name, { mechanism, password: "p", iterations })
          : deleteCredential(cluster, name, mechanism.name));
      }
    }
  }
}
