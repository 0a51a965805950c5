/** Counters of the traffic of each partition and of the broker as a whole. */

/**
 * The traffic counters of a partition or of the whole broker. A partition's counters start when this process takes over
 * the partition. The broker's counters start with the process.
 */
export class Traffic {
  bytesIn = 0;
  recordsIn = 0;
  /** Requested appends, including rejected ones. */
  produceRequests = 0;
  failedProduceRequests = 0;
  /** The bytes and records sent to consumers. */
  bytesOut = 0;
  recordsOut = 0;
  /** The number of partition reads in Fetch responses to consumers, including the reads that returned an error. */
  fetchRequests = 0;
  failedFetchRequests = 0;
  /** The bytes that this replica copied from the leader. */
  replicationBytesIn = 0;
  /** The bytes sent to followers. */
  replicationBytesOut = 0;
}

/** The data that a reader received from a partition. */
export interface Delivery {
  readonly bytes: number;
  /** How far the reader advanced, in offsets. */
  readonly records: number;
  readonly isFailure: boolean;
  /** Whether the reader is a follower. */
  readonly isReplica: boolean;
}

/** The counters of a broker over all its partitions, including partitions that it no longer has. */
export class BrokerCounters {
  readonly traffic = new Traffic();
  isrShrinks = 0;
  isrExpands = 0;
  failedIsrUpdates = 0;
  /**
   * Push replication, in which the leader sends appends without waiting for a Fetch: the number of follower replicas
   * that use it now, the bytes pushed so far, and how often it has stopped for a replica.
   */
  forwardedFlows = 0;
  forwardedBytes = 0;
  endedFlows = 0;
  /** The number of Produce requests that are waiting for replication or for a flush. */
  waitingProduces = 0;

  /** Counts a successful append by a producer. */
  onAppend(partition: Traffic, bytes: number, records: number): void {
    const { traffic } = this;
    partition.produceRequests++;
    partition.bytesIn += bytes;
    partition.recordsIn += records;
    traffic.produceRequests++;
    traffic.bytesIn += bytes;
    traffic.recordsIn += records;
  }

  /** Counts a rejected append. `partition` is undefined if this broker is not its leader. */
  onRefusedAppend(partition: Traffic | undefined): void {
    this.traffic.produceRequests++;
    this.traffic.failedProduceRequests++;
    if (partition === undefined) return;
    partition.produceRequests++;
    partition.failedProduceRequests++;
  }

  /** Counts one partition of a Fetch response. `partition` is undefined if this broker does not have it. */
  onRead(partition: Traffic | undefined, delivery: Delivery): void {
    countRead(this.traffic, delivery);
    if (partition !== undefined) countRead(partition, delivery);
  }

  /** Counts the bytes that a follower has copied from its leader. */
  onReplicated(partition: Traffic, bytes: number): void {
    partition.replicationBytesIn += bytes;
    this.traffic.replicationBytesIn += bytes;
  }

  /** Counts an ISR shrink or expansion of a partition that this broker leads. */
  onIsr(before: readonly number[], after: readonly number[]): void {
    if (before.some((id) => !after.includes(id))) this.isrShrinks++;
    if (after.some((id) => !before.includes(id))) this.isrExpands++;
  }
}

function countRead(traffic: Traffic, { bytes, records, isFailure, isReplica }: Delivery): void {
  if (isReplica) {
    traffic.replicationBytesOut += bytes;
    return;
  }
  traffic.fetchRequests++;
  if (isFailure) traffic.failedFetchRequests++;
  traffic.bytesOut += bytes;
  traffic.recordsOut += records;
}
