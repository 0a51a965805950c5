/**
 * The topic of deployed stream applications: its records, and how it is created, read and written. `Applications`
 * builds their current state from the records. Admin operations and the brokers that run the applications share this
 * file.
 */

import { encodeUtf8, textOf } from "../common/core/bytes/bytes.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
  SENDER_HAS_PASSWORD,
  SENT_BY,
} from "../common/protocol/records/stream_applications.ts";
import type { RecordHeader } from "../common/records/record.ts";
import { createMissingTopics } from "./admin/topics.ts";
import type { Cluster } from "./cluster.ts";
import { TopicFollower } from "./consumer/topic_follower.ts";
import { Producer } from "./producer/producer.ts";
import { storeRecords } from "./producer/store_records.ts";

/** Maps flags of `sluice stream run` to their values. The flag names have no leading dashes. */
export type ApplicationFlags = Readonly<Record<string, string>>;

/** The state of an application on one broker. */
export interface InstanceStatus {
  readonly state: "starting" | "running" | "failing";
  /** The reason for the failure if the state is "failing"; otherwise null. */
  readonly reason: string | null;
  /** The last failure, which is kept across restarts; null if there was none. */
  readonly lastError: string | null;
  /** The tasks that the application runs on this broker, such as `0_3`. */
  readonly tasks: readonly string[];
  /** The application version that this status refers to. */
  readonly version: number;
}

export interface Application {
  readonly name: string;
  /** The application's JavaScript source. */
  readonly text: string;
  readonly flags: ApplicationFlags;
  /** The offset of the application's record, which increases with each deployment. */
  readonly version: number;
  /** The principal that deployed the application, such as "User:alice"; null if no broker has recorded it. */
  readonly deployedBy: string | null;
  /** Set if `deployedBy` was a user with a password. The application then runs only while that user exists. */
  readonly needsUser?: true;
  /** The time of the deployment, in Unix milliseconds. */
  readonly deployedMs: number;
  readonly isPaused: boolean;
  /** The application's status on each broker, keyed by broker id. */
  readonly instances: ReadonlyMap<number, InstanceStatus>;
}

/** A record to write to the topic of deployed applications. A null value is a tombstone. */
export interface ApplicationRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
  readonly headers?: readonly RecordHeader[];
}

/** A record read from the topic of deployed applications. */
export interface StoredRecord {
  readonly offset: number;
  readonly timestamp: number | bigint;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/**
 * The valid application names. They are restricted because the name is also the application id, which becomes part of
 * topic names.
 */
const NAME = /^[\w.-]{1,100}$/;
const FLAGS = "flags";

export function isApplicationName(name: string): boolean {
  return NAME.test(name);
}

/** The state of one application, built from its records so far. */
interface Entry {
  program: Omit<Application, "isPaused" | "instances"> | null;
  isPaused: boolean;
  readonly instances: Map<number, InstanceStatus>;
}

export class Applications {
  readonly #entries = new Map<string, Entry>();

  /** All deployed applications, sorted by name. */
  get all(): Application[] {
    const found = [...this.#entries.values()].flatMap(({ program, isPaused, instances }) =>
      program === null ? [] : [{ ...program, isPaused, instances }]
    );
    return found.sort((a, b) => a.name < b.name ? -1 : 1);
  }

  get(name: string): Application | undefined {
    return this.all.find((one) => one.name === name);
  }

  /**
   * Applies a record of the applications topic. Invalid records are skipped, because any client with write access can
   * send them.
   */
  apply(record: StoredRecord): void {
    const [kind, name = "", id] = (textOf(record.key ?? new Uint8Array(0)) ?? "").split("/");
    if (!isApplicationName(name) || (kind === "instance") !== /^\d{1,10}$/.test(id ?? "")) return;
    const entry = this.#entries.get(name) ?? { program: null, isPaused: false, instances: new Map() };
    this.#entries.set(name, entry);
    if (kind === "program") entry.program = record.value === null ? null : applicationOf(name, record);
    else if (kind === "pause") entry.isPaused = record.value !== null;
    else if (kind === "instance") {
      const status = record.value === null ? null : statusOf(record.value);
      if (status === null) entry.instances.delete(Number(id));
      else entry.instances.set(Number(id), status);
    }
    if (entry.program === null && !entry.isPaused && entry.instances.size === 0) this.#entries.delete(name);
  }
}

function applicationOf(name: string, { offset, timestamp, value, headers }: StoredRecord): Entry["program"] {
  const header = (key: string) => headers.find((one) => one.key === key)?.value ?? null;
  const sentBy = header(SENT_BY);
  const flags = header(FLAGS);
  return {
    name,
    text: textOf(value!) ?? "",
    flags: flags === null ? {} : parsed(flags) as ApplicationFlags,
    version: offset,
    deployedBy: sentBy === null ? null : textOf(sentBy),
    ...header(SENDER_HAS_PASSWORD) !== null && { needsUser: true },
    deployedMs: Number(timestamp),
  };
}

function statusOf(value: Uint8Array): InstanceStatus | null {
  const { state, reason, lastError, tasks, version } = parsed(value) as {
    readonly [Name in keyof InstanceStatus]?: unknown;
  };
  if (state !== "starting" && state !== "running" && state !== "failing") return null;
  return {
    state,
    reason: typeof reason === "string" ? reason : null,
    lastError: typeof lastError === "string" ? lastError : null,
    tasks: Array.isArray(tasks) ? tasks.map(String) : [],
    version: Number(version),
  };
}

function parsed(bytes: Uint8Array): object {
  try {
    const value: unknown = JSON.parse(textOf(bytes) ?? "");
    return typeof value === "object" && value !== null ? value : {};
  } catch {
    return {};
  }
}

/** Returns the records to write in order to deploy a new application, or a new version of an existing application. */
export function deployment(name: string, text: string, flags: ApplicationFlags): ApplicationRecord[] {
  const headers = [{ key: FLAGS, value: encodeUtf8(JSON.stringify(flags)) }];
  return [{ key: encodeUtf8(`program/${name}`), value: encodeUtf8(text), headers }, pause(name, false)];
}

export function pause(name: string, isPaused: boolean): ApplicationRecord {
  return { key: encodeUtf8(`pause/${name}`), value: isPaused ? encodeUtf8("{}") : null };
}

/**
 * Returns the records that remove an application and its status on every broker. Removing the status here is necessary
 * because a broker may no longer exist, and then cannot remove its own status.
 */
export function removal({ name, instances }: Application): ApplicationRecord[] {
  const reports = [...instances.keys()].map((brokerId) => report(name, brokerId, null));
  return [{ key: encodeUtf8(`program/${name}`), value: null }, pause(name, false), ...reports];
}

/**
 * Returns the record that reports an application's status on one broker. A null `status` means that the broker does not
 * run the application.
 */
export function report(name: string, brokerId: number, status: InstanceStatus | null): ApplicationRecord {
  const value = status === null ? null : encodeUtf8(JSON.stringify(status));
  return { key: encodeUtf8(`instance/${name}/${brokerId}`), value };
}

/** The maximum size of an application, in bytes of JavaScript. An application must fit in one record. */
export const MAX_APPLICATION_BYTES = 1_000_000;

const topicConfigs = {
  [APPLICATIONS_TOPIC]: [
    ["cleanup.policy", "compact"],
    ["segment.bytes", "16777216"],
    // Uses the broker's time for records, because the time of a deployment must not depend on a client's clock.
    ["message.timestamp.type", "LogAppendTime"],
  ],
  [APPLICATION_LOGS_TOPIC]: [
    ["cleanup.policy", "delete"],
    ["segment.bytes", "4194304"],
    ["retention.bytes", "16777216"],
  ],
} as const;

/** Creates the missing topics with the requested number of replicas, but at most one replica per broker. */
export async function createApplicationTopics(cluster: Cluster, wantedReplicas: number): Promise<void> {
  await cluster.refresh([]);
  const replicationFactor = Math.min(wantedReplicas, cluster.brokers.size);
  const topics = Object.entries(topicConfigs).map(([name, configs]) => ({
    name,
    partitions: 1,
    replicationFactor,
    configs,
  }));
  await createMissingTopics(cluster, topics);
}

/** Keeps an up-to-date list of the deployed stream applications by reading the topic that stores them. */
export class ApplicationsReader {
  readonly #cluster: Cluster;
  #applications = new Applications();
  readonly #follower = new TopicFollower(APPLICATIONS_TOPIC, {
    clear: () => void (this.#applications = new Applications()),
    apply: (fetched) =>
      fetched.forEach((record) => {
        this.#applications.apply(record);
        return true;
      }),
  });

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the newest state, after waiting up to `maxWaitMs` for a change. Throws as `fetchOnce` does. */
  async read(maxWaitMs = 0): Promise<Applications> {
    await this.#follower.read(this.#cluster, maxWaitMs);
    return this.#applications;
  }
}

/**
 * Writes records to the topic of deployed applications, in order. Resolves with the offset of the first record. Throws
 * if a write fails.
 */
export async function storeApplications(
  cluster: Cluster,
  records: readonly ApplicationRecord[],
): Promise<number> {
  const producer = new Producer(cluster, {
    idempotent: false,
    maxInFlight: 1,
    lingerMs: 0,
    createsTopics: false,
    maxRequestBytes: 2 * MAX_APPLICATION_BYTES,
    deliveryTimeoutMs: cluster.options.requestTimeoutMs,
  });
  try {
    const [first] = await storeRecords(
      producer,
      APPLICATIONS_TOPIC,
      records.map((record) => ({ ...record, partition: 0 })),
    );
    return first!;
  } finally {
    await producer.close();
  }
}
