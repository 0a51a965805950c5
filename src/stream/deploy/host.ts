/**
 * Runs the deployed stream applications on one broker. Follows the topic of deployed applications, keeps a supervised
 * process for each one that is not paused, and writes its status to that topic. Its printed output goes to the log
 * topic.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { Producer } from "../../client/producer/producer.ts";
import {
  type Application,
  ApplicationsReader,
  createApplicationTopics,
  type InstanceStatus,
  report,
} from "../../client/stream_applications.ts";
import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { backoffMs } from "../../common/platform/time/backoff.ts";
import { within } from "../../common/platform/time/within.ts";
import {
  APPLICATION_LOGS_TOPIC,
  APPLICATIONS_TOPIC,
} from "../../common/protocol/records/stream_applications.ts";
import { ApplicationSupervisor, type ApplicationSupervisorParts } from "./supervisor.ts";

/** The maximum wait of a fetch from the topic of deployed applications, in milliseconds. */
const FOLLOW_MS = 1_000;
const BACKOFF = { firstMs: 200, maxMs: 10_000 };
/** How long the broker waits for its last status reports to be written when it stops, in milliseconds. */
const FLUSH_TIMEOUT_MS = 1_000;

export interface HostParts {
  readonly brokerId: number;
  /**
   * The replication factor of the topics that store applications and their output. These topics have fewer replicas
   * while the cluster has too few brokers.
   */
  readonly replicationFactor: number;
  /** Opens a Kafka client with the broker's permissions. `ApplicationHost` closes it. */
  readonly openClient: () => Cluster;
  /** Whether the user who deployed an application has been deleted. */
  readonly isOrphaned: (program: Application) => boolean;
  readonly start: ApplicationSupervisorParts["start"];
  /** Called whenever an application reports its state. `isFailing` is null when the application has been stopped. */
  readonly onFailing: (name: string, isFailing: boolean | null) => void;
}

/** Returns the applications to stop and to start, so that each active application runs in its newest version. */
export function changesTo(
  wanted: readonly Application[],
  running: ReadonlyMap<string, { readonly program: Pick<Application, "version"> }>,
): { readonly ends: readonly string[]; readonly starts: readonly Application[] } {
  const active = new Map(wanted.filter(({ isPaused }) => !isPaused).map((one) => [one.name, one]));
  const isCurrent = (name: string) => running.get(name)?.program.version === active.get(name)?.version;
  return {
    ends: [...running.keys()].filter((name) => !isCurrent(name)),
    starts: [...active.values()].filter(({ name }) => !isCurrent(name)),
  };
}

export class ApplicationHost {
  readonly #parts: HostParts;
  readonly #reading: Cluster;
  readonly #writing: Cluster;
  readonly #producer: Producer;
  readonly #supervisors = new Map<string, ApplicationSupervisor>();
  /** The applications whose last start was refused, because their user had been deleted. */
  readonly #orphans = new Set<string>();
  #isStopped = false;

  constructor(parts: HostParts) {
    this.#parts = parts;
    // Uses separate clients, because on a shared connection writes would wait behind long polls.
    this.#reading = parts.openClient();
    this.#writing = parts.openClient();
    this.#producer = new Producer(this.#writing, {
      createsTopics: false,
      onDelivery: ({ topic, error }) => this.#warn(`cannot write to ${topic}`, error),
    });
    void this.#follow();
  }

  /**
   * Stops all applications. Then flushes the last status reports, with a short timeout in case the cluster does not
   * respond.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#reading.close();
    await Promise.all([...this.#supervisors.keys()].map((name) => this.#stopApplication(name)));
    await within(this.#writing.options.timers, FLUSH_TIMEOUT_MS, this.#producer.flush());
    this.#producer.abort();
    this.#writing.close();
  }

  async #follow(): Promise<void> {
    const { timers, random } = this.#writing.options;
    const reader = new ApplicationsReader(this.#reading);
    let hasTopics = false;
    for (let attempt = 1; !this.#isStopped; attempt++) {
      try {
        if (!hasTopics) await createApplicationTopics(this.#writing, this.#parts.replicationFactor);
        hasTopics = true;
        const { all } = await reader.read(FOLLOW_MS);
        if (!this.#isStopped) await this.#reconcile(all);
        attempt = 0;
      } catch (error) {
        if (this.#isStopped) return;
        hasTopics = false;
        this.#warn("cannot read the deployed applications", error);
        await timers.sleep(backoffMs(attempt, BACKOFF, random));
      }
    }
  }

  async #reconcile(wanted: readonly Application[]): Promise<void> {
    // An application whose user is deleted is restarted, so that its start fails with that reason.
    for (const { program } of [...this.#supervisors.values()]) {
      if (this.#parts.isOrphaned(program) && !this.#orphans.has(program.name)) {
        await this.#stopApplication(program.name);
      }
    }
    const { ends, starts } = changesTo(wanted, this.#supervisors);
    await Promise.all(ends.map((name) => this.#stopApplication(name)));
    if (this.#isStopped) return;
    for (const program of starts) this.#supervisors.set(program.name, this.#supervise(program));
  }

  async #stopApplication(name: string): Promise<void> {
    await this.#supervisors.get(name)?.stop();
    this.#supervisors.delete(name);
    this.#orphans.delete(name);
    this.#report(name, null);
  }

  #supervise(program: Application): ApplicationSupervisor {
    const { clock, timers, random } = this.#writing.options;
    const { name } = program;
    const headers = [{ key: "broker", value: encodeUtf8(String(this.#parts.brokerId)) }];
    const store = (line: string) =>
      this.#write(APPLICATION_LOGS_TOPIC, { key: encodeUtf8(name), value: encodeUtf8(line), headers });
    return new ApplicationSupervisor(program, {
      platform: { clock, timers, random },
      start: (_, onLine) => this.#start(program, onLine),
      onStatus: (status) => {
        this.#log(name, status);
        this.#report(name, status);
      },
      onLine: store,
    });
  }

  async #start(
    program: Application,
    onLine: (line: string) => void,
  ): ReturnType<ApplicationSupervisorParts["start"]> {
    this.#orphans.delete(program.name);
    if (!this.#parts.isOrphaned(program)) return await this.#parts.start(program, onLine);
    this.#orphans.add(program.name);
    throw new UsageError(
      `${program.deployedBy} has been deleted; deploy the application as another user, or remove it`,
    );
  }

  #log(program: string, { state, reason }: InstanceStatus): void {
    const { logger } = this.#writing.options;
    if (state === "starting") logger.info("starting a stream application", { program });
    if (state === "failing") logger.warn("a stream application has failed", { program, reason });
  }

  #report(name: string, status: InstanceStatus | null): void {
    this.#parts.onFailing(name, status && status.state === "failing");
    this.#write(APPLICATIONS_TOPIC, report(name, this.#parts.brokerId, status));
  }

  #write(topic: string, record: ProducerRecord): void {
    this.#producer.send(topic, { ...record, partition: 0 })
      ?.catch((error) => this.#warn(`cannot write to ${topic}`, error));
  }

  #warn(message: string, error: unknown): void {
    if (error === null) return;
    this.#writing.options.logger.warn(`stream applications: ${message}`, { reason: messageOf(error) });
  }
}
