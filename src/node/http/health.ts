/**
 * The health checks of a node, run for each HTTP health request. A check that is down makes the node unready only if it
 * has `isNeededForReady`. `serving` is the node's broker, or null on a controller-only node.
 */

import { reportedMissing } from "../../engine/broker/repair/corrupt_replicas.ts";
import { MirrorPlugin } from "../../features/mirror/plugin.ts";
import type { HealthCheck, HealthSource, TopicFilter } from "../../tools/http/health/source.ts";
import { rangeText } from "../../engine/log/offset_range.ts";
import type { Clock } from "../../common/platform/platform.ts";
import type { ShownBroker, ShownNode } from "./parts.ts";
import type { Partition } from "../../engine/broker/replica/partition.ts";

/** The maximum number of problems that a health check lists. `sluice doctor` lists all of them. */
const MAX_NAMED = 20;
/** How long an election, or the application of a metadata change, may take without counting as a problem. */
const ROUTINE_DELAY_MS = 5_000;

type CheckedBroker = Pick<ShownBroker, "broker">;

/** Names a partition, or hides the name if the requesting user may not see the topic. */
type NameOf = (partition: Pick<Partition, "topic" | "index">) => string;

interface CheckedNode extends Pick<ShownNode, "id" | "config" | "quorum" | "controller" | "tokens"> {
  readonly serving: CheckedBroker | null;
}

export class NodeHealth implements HealthSource {
  readonly #node: CheckedNode;
  readonly #clock: Clock;
  /** Set when the node begins to stop. */
  isStopping = false;
  /** A committed metadata offset that a check has found unapplied, and the time of that check. */
  #awaited = { offset: -1, sinceMs: 0 };
  #hasCaughtUp = false;

  constructor(node: CheckedNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  checks(isVisible: TopicFilter = () => true): readonly HealthCheck[] {
    const { serving } = this.#node;
    const nameOf: NameOf = ({ topic, index }) => isVisible(topic) ? `${topic}-${index}` : "a partition";
    // One pass over all partitions finds the few that the checks below have something to say about.
    const notable = [...serving?.broker.partitions() ?? []].filter(isNotable);
    return [
      this.#running(),
      this.#metadata(),
      ...(serving === null ? [] : [
        this.#registration(serving),
        ...storage(serving),
        logs(serving),
        replicas(notable, nameOf),
        records(serving, notable, nameOf),
        partitions(notable, nameOf),
        ...tieredStorage(notable, nameOf),
        ...mirrors(serving),
      ]),
      this.#quorum(),
      ...providerKeys(this.#node.tokens?.problems() ?? []),
    ];
  }

  #running(): HealthCheck {
    return check(
      "running",
      !this.isStopping,
      this.isStopping ? "The node is stopping." : "The node is serving.",
    );
  }

  /** Checks that this node keeps up with the metadata log. Every node is briefly behind after each change. */
  #metadata(): HealthCheck {
    const { quorum, serving } = this.#node;
    const applied = serving?.broker.image.offset ?? quorum.image.offset;
    const missing = quorum.highWatermark - 1 - applied;
    const detail = missing <= 0
      ? `All committed metadata up to offset ${applied} is applied.`
      : `${missing} committed metadata records are not applied yet.`;
    const nowMs = this.#clock.monotonicMs();
    if (applied >= this.#awaited.offset) this.#awaited = { offset: applied + missing, sinceMs: nowMs };
    // A starting broker is covered by the registration check, because it stays fenced until it has caught up.
    this.#hasCaughtUp ||= missing <= 0 || serving !== null;
    const isRoutine = this.#hasCaughtUp && nowMs - this.#awaited.sinceMs <= ROUTINE_DELAY_MS;
    return check("metadata", missing <= 0 || isRoutine, detail);
  }

  #registration({ broker }: CheckedBroker): HealthCheck {
    const { id, config } = this.#node;
    const name = "registration";
    if (broker.epoch < 0) return check(name, false, "The broker is not registered with the controller.");
    const registered = broker.image.brokers.get(id);
    if (registered?.fenced !== false) return check(name, false, "The controller has fenced the broker.");
    const silentMs = this.#clock.monotonicMs() - broker.heardMs;
    if (silentMs > config.get("broker.session.timeout.ms")) {
      const seconds = Math.round(silentMs / 1000);
      return check(name, false, `No controller has accepted a heartbeat for ${seconds} s.`);
    }
    return check(name, true, `The broker is registered with epoch ${broker.epoch} and not fenced.`);
  }

  /**
   * Returns a sentence that lists the voters that have stopped fetching from the leader, or "" if there are none. Only
   * the leader has this information.
   */
  #silentVoters(): string {
    const { id, quorum, config } = this.#node;
    const sinceMs = this.#clock.monotonicMs() - 2 * config.get("controller.quorum.fetch.timeout.ms");
    const silent = quorum.describe().voters.filter((one) => one.id !== id && one.lastFetchMs < sinceMs);
    return silent.length === 0
      ? ""
      : ` It has no contact with voter ${silent.map((one) => one.id).join(", ")}.`;
  }

  /**
   * Checks that the metadata quorum has a leader. Without a leader the node stays ready, because only metadata changes
   * need one. The check also fails on a configured voter that is still an observer.
   */
  #quorum(): HealthCheck {
    const { id, config, controller, quorum } = this.#node;
    const { leaderId, leaderEpoch } = quorum.leadership;
    const isListed = config.get("controller.quorum.voters").some((voter) => voter.startsWith(`${id}@`));
    if (leaderId >= 0 && isListed && controller !== null && quorum.role === "observer") {
      const detail =
        "This controller is not a voter yet, so the failure of another controller may stop the quorum.";
      // A rolling restart waits until this node is a voter, unless auto-join is explicitly disabled.
      const join = "controller.quorum.auto.join.enable";
      const isNeededForReady = config.get(join) || !config.statics.has(join);
      return { ...check("quorum", false, detail), isNeededForReady };
    }
    const detail = leaderId < 0
      ? `No leader of the metadata quorum is known in epoch ${leaderEpoch}.`
      : `Node ${leaderId} leads the metadata quorum in epoch ${leaderEpoch}.${this.#silentVoters()}`;
    const isRoutine = this.#clock.monotonicMs() - quorum.lastContactMs <= ROUTINE_DELAY_MS;
    return { ...check("quorum", leaderId >= 0 || isRoutine, detail), isNeededForReady: false };
  }
}

/** A node without keys is not ready, so a rolling restart stops before the other nodes lose theirs too. */
function providerKeys(problems: readonly (string | null)[]): HealthCheck[] {
  if (problems.length === 0) return [];
  const problem = problems.find((one) => one !== null);
  const detail = problem === undefined
    ? "The keys of the identity provider are loaded."
    : `No OAuth token can be verified: ${problem}.`;
  return [check("oauth-keys", problem === undefined, detail)];
}

function isNotable(partition: Partition): boolean {
  return partition.isCatchingUp || partition.tier !== null || partition.log.offline !== null ||
    writeProblem(partition) !== null || reportedMissing(partition).length > 0;
}

/**
 * Checks the log directories and their free space. The node is unready only if all directories have failed or all are
 * full.
 */
function storage({ broker }: CheckedBroker): HealthCheck[] {
  const disks = broker.metrics.directories();
  const failed = disks.filter((disk) => !disk.isOnline).map((disk) => disk.path);
  const full = disks.filter((disk) => disk.isFull).map((disk) => disk.path);
  const directories = check(
    "log-directories",
    failed.length === 0,
    failed.length === 0 ? `${disks.length} in use.` : `Failed: ${failed.join(", ")}.`,
  );
  const reserve = check(
    "disk-space",
    full.length === 0,
    full.length === 0
      ? "Every log directory has free space."
      : `Nearly full, so produce requests are rejected: ${full.join(", ")}.`,
  );
  const isNeededForReady = disks.every((disk) => !disk.isOnline || disk.isFull);
  return [{ ...directories, isNeededForReady }, { ...reserve, isNeededForReady }];
}

/**
 * Checks that no log still needs recovery after an unclean shutdown.
 *
 * In a cluster, a broker is not ready until this check passes, so a rolling restart waits for the recovery. A
 * standalone broker is ready at once, and serves each partition as soon as it is recovered.
 */
function logs({ broker }: CheckedBroker): HealthCheck {
  const unchecked = broker.metrics.directories().reduce((sum, disk) => sum + disk.uncheckedLogs, 0);
  const detail = unchecked === 0
    ? "No log waits for a check after an unclean shutdown."
    : `${unchecked} logs are still being checked after an unclean shutdown.`;
  return { ...check("logs", unchecked === 0, detail), isNeededForReady: broker.image.brokers.size > 1 };
}

/**
 * Checks that the broker's replicas have caught up since its start. Until then a rolling restart must not stop another
 * broker. A replica that falls behind later does not make the broker unready.
 */
function replicas(notable: readonly Partition[], nameOf: NameOf): HealthCheck {
  const behind = notable.filter(({ isCatchingUp }) => isCatchingUp);
  const detail = behind.length === 0
    ? "No replica is catching up after the start."
    : `${behind.length} replicas have not caught up since the start, such as ${nameOf(behind[0]!)}.`;
  return check("replicas", behind.length === 0, detail);
}

/** Checks for offline logs, and for corrupt or lost records. The node stays ready, because it can serve the rest. */
function records({ broker }: CheckedBroker, notable: readonly Partition[], nameOf: NameOf): HealthCheck {
  const ranges = notable.flatMap((partition) => [
    ...partition.log.offline === null ? [] : [`${nameOf(partition)} is offline`],
    ...reportedMissing(partition).map((range) =>
      `${nameOf(partition)} ${range.isLost ? "has lost" : "lacks"} ${rangeText(range)}`
    ),
  ]);
  const unopened = broker.unopenedReplicas().map(({ topic, partition }) =>
    `${nameOf({ topic, index: partition })} cannot be opened`
  );
  return listCheck("records", [...unopened, ...ranges], "No damage was found.");
}

/**
 * Checks that the partitions of this broker accept writes. The node stays ready, because the cause may be elsewhere.
 */
function partitions(notable: readonly Partition[], nameOf: NameOf): HealthCheck {
  const problems = notable.flatMap((partition) => {
    const problem = writeProblem(partition);
    return problem === null ? [] : `${nameOf(partition)} ${problem}`;
  });
  return listCheck("partitions", problems, "No partition lacks a leader or in-sync replicas for acks=all.");
}

function writeProblem({ state, role, isLeader, hasEnoughInSync, tier }: Partition): string | null {
  if (state.leader < 0) return "has no leader";
  if (role.isHandoverOverdue) return "is waiting for records of other replicas";
  if (tier?.isEndUnknown && tier.sample.failure !== null) return "is waiting for remote storage";
  return isLeader && !hasEnoughInSync ? "has too few in-sync replicas for acks=all" : null;
}

/**
 * Checks tiered storage, if this broker leads a tiered partition. The node stays ready, because it serves its disks.
 */
function tieredStorage(notable: readonly Partition[], nameOf: NameOf): HealthCheck[] {
  const tiered = notable.filter(({ tier }) => tier !== null);
  if (tiered.length === 0) return [];
  const problems = tiered.filter(({ tier }) => tier!.failure !== null)
    .map((partition) => `remote storage is failing for ${nameOf(partition)}`);
  return [listCheck("remote-storage", problems, "No remote storage operation is failing.")];
}

/** Checks the mirrors, if there are any. It names none, because a probe needs no permission. */
function mirrors({ broker }: CheckedBroker): HealthCheck[] {
  const samples = broker.plugins.get(MirrorPlugin).samples();
  if (samples.length === 0) return [];
  const isStalled = samples.some(({ stalledPartitions, failedTasks }) => stalledPartitions + failedTasks > 0);
  const problems = isStalled ? ['A mirror is stalled; see "sluice mirror status"'] : [];
  return [listCheck("mirrors", problems, "No mirror is stalled.")];
}

/** A check that is down while there are problems, and that readiness does not depend on. */
function listCheck(name: string, problems: readonly string[], allClear: string): HealthCheck {
  const more = problems.length > MAX_NAMED ? `; and ${problems.length - MAX_NAMED} more` : "";
  const detail = problems.length === 0 ? allClear : `${problems.slice(0, MAX_NAMED).join("; ")}${more}.`;
  return { ...check(name, problems.length === 0, detail), isNeededForReady: false };
}

function check(name: string, isUp: boolean, detail: string): HealthCheck {
  return { name, status: isUp ? "up" : "down", detail, isNeededForReady: true };
}
