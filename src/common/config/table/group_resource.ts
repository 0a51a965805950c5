/** The configs of one group. */

import { boolean, choice, int, text } from "../definition.ts";
import { deadLetterTopic, shareOffsetReset } from "../changes/rules.ts";
import { follows } from "./broker.ts";

export const groupResourceConfigs = {
  "consumer.assignment.interval.ms": follows("group.consumer.assignment.interval.ms"),
  "consumer.assignor.offload.enable": follows("group.consumer.assignor.offload.enable"),
  "consumer.heartbeat.interval.ms": follows("group.consumer.heartbeat.interval.ms"),
  "consumer.session.timeout.ms": follows("group.consumer.session.timeout.ms"),
  "errors.deadletterqueue.copy.record.enable": boolean(
    "Whether a dead letter of the share group contains the record itself, not only its location.",
    false,
    { acts: true },
  ),
  "errors.deadletterqueue.topic.name": text(
    "The dead letter topic of the share group; empty for none.",
    "",
    { rule: deadLetterTopic, acts: true },
  ),
  "errors.deadletterqueue.whole.record.enable": boolean(
    "Whether a dead letter has the key, value and headers of its record and the worker's reason, and the record stays until its dead letter is written.",
    false,
    { own: true, acts: true },
  ),
  "share.assignment.interval.ms": follows("group.share.assignment.interval.ms"),
  "share.assignor.offload.enable": follows("group.share.assignor.offload.enable"),
  "share.auto.offset.reset": text(
    "Where a share group begins to read when it has no stored offset: latest, earliest or " +
      "by_duration:PnDTnHnMn.nS.",
    "latest",
    { rule: shareOffsetReset, acts: true },
  ),
  "share.delayed.delivery.enable": boolean(
    "Whether a record waits until the time in its header sluice-deliver-at.",
    false,
    { own: true, acts: true },
  ),
  "share.delivery.attempts": int(
    "If above 0, it replaces share.delivery.count.limit, without that config's bounds.",
    0,
    { min: 0, max: 1000, own: true, acts: true },
  ),
  "share.delivery.count.limit": int("The maximum number of delivery attempts for a record.", 5, {
    min: 2,
    broker: "group.share.delivery.count.limit",
    acts: true,
  }),
  "share.heartbeat.interval.ms": follows("group.share.heartbeat.interval.ms"),
  "share.isolation.level": choice(
    "Whether the share group sees records of open and aborted transactions.",
    "read_uncommitted",
    { choices: ["read_committed", "read_uncommitted"], acts: true },
  ),
  "share.key.order.enable": boolean(
    "Whether a record is delivered only after all earlier records with its key are finished.",
    false,
    { own: true, acts: true },
  ),
  "share.partition.max.record.locks": int(
    "How many records of a partition may be in flight. Finished records behind an unfinished one count too, " +
      "unless the group uses backoff, delayed delivery, ordering by key or whole dead-letter records.",
    2000,
    { min: 100, broker: "group.share.partition.max.record.locks", acts: true },
  ),
  "share.record.lock.duration.ms": int(
    "How long a record stays locked for a consumer before it is delivered again.",
    30_000,
    { min: 1000, broker: "group.share.record.lock.duration.ms", acts: true },
  ),
  "share.renew.acknowledge.enable": boolean("Whether a consumer may renew its lock on a record.", true, {
    acts: true,
  }),
  "share.retry.backoff.max.ms": int(
    "The longest pause before a released record is delivered again.",
    300_000,
    {
      min: 0,
      own: true,
      acts: true,
    },
  ),
  "share.retry.backoff.ms": int(
    "The pause before a released record is delivered again; it doubles with each delivery.",
    0,
    { min: 0, own: true, acts: true },
  ),
  "share.session.timeout.ms": follows("group.share.session.timeout.ms"),
  "streams.acceptable.recovery.lag": follows("group.streams.acceptable.recovery.lag"),
  "streams.assignment.interval.ms": follows("group.streams.assignment.interval.ms"),
  "streams.assignor.name": text("The assignor that the streams group uses.", null, {
    broker: "group.streams.assignors",
  }),
  "streams.assignor.offload.enable": follows("group.streams.assignor.offload.enable"),
  "streams.heartbeat.interval.ms": follows("group.streams.heartbeat.interval.ms"),
  "streams.initial.rebalance.delay.ms": follows("group.streams.initial.rebalance.delay.ms"),
  "streams.num.standby.replicas": follows("group.streams.num.standby.replicas"),
  "streams.num.warmup.replicas": follows("group.streams.num.warmup.replicas"),
  "streams.rack.aware.assignment.tags": follows("group.streams.rack.aware.assignment.tags"),
  "streams.session.timeout.ms": follows("group.streams.session.timeout.ms"),
  "streams.task.offset.interval.ms": follows("group.streams.task.offset.interval.ms"),
} as const;
