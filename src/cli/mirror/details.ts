/** The reference sections of the help pages of `sluice mirror`. */

import type { Details } from "../command.ts";
import { message } from "../shared/values/options.ts";

export const createDetails: Details = {
  "Selected topics and records": [
    message`A name that begins with an underscore needs a pattern that does too. --dry-run connects to the source and lists the matching topics. --from also applies to partitions that are created later. Groups then skip the older records too, and a compacted topic lacks the keys that have not changed since. Each broker gets a share of --rate in proportion to the mirrored partitions that it leads.`,
    message`The mirror never trims beyond the committed offset of a copied group, so an abandoned group keeps its unread records until you delete it at the source.`,
  ],
  "Copied records and configs": [
    message`Batches keep their offsets, gaps, timestamps, compression, producer ids and transaction markers. Only the leader epoch is this cluster's. Records in the formats before Kafka 0.11 are converted.`,
    message`A topic gets the configs that are set on it, and the source's defaults for retention, compaction, message size, compression and timestamp type. A local change stays until the source changes that config. message.format.version is not copied, and message.timestamp.difference.max.ms becomes message.timestamp.before.max.ms and message.timestamp.after.max.ms.`,
  ],
  "Copied offsets": [
    message`Committed offsets follow the source exactly, also after a reset, up to the end of the local log. An offset beyond the end of the source's log is lowered to that end, with a warning. Share groups get their start offsets. A group is skipped while it has members here. A share group, a consumer group that has had members here, and an offset that was committed here never move backwards; status and promote report them if they are ahead of the source.`,
    message`A copied offset expires only after the source no longer has it or --groups no longer selects its group, so it outlasts a pause or an outage. The status reports offsets that the mirror cannot renew. The promotion starts their retention period again.`,
  ],
  "Copied schemas": [
    message`The command refuses schema ids that already collide. New subjects and ids follow within mirror.sync.interval.ms, and other changes at 20 subjects per interval. The keys of encryption rules are not copied, and the status warns of such rules. The configs of subjects without versions, such as aliases, are copied only from Sluice, because other registries cannot list them. Mirrored subjects follow the source's global compatibility level, but only an empty registry takes it over for new subjects. verify and promote warn about both.`,
  ],
  "Sources without topic ids": [
    message`A source with inter.broker.protocol.version below 2.8 has no topic ids. To notice a recreated topic, the mirror then reads a partition's last batch again before each append, which costs a round trip. If the source has compacted that batch, the mirror compares the keys of both sides. A recreated topic whose start offset equals the end of the mirror counts as trimmed, and all its records are copied.`,
  ],
};

export const statusDetails: Details = {
  "Completeness of a mirror": [
    message`If something is missing or unknown, the command warns, and sets isComplete to false in JSON. It names only the topics, groups and subjects that you may describe, and shows the causes of errors only with ALTER on the cluster. It also counts the offsets that only one side still has.`,
  ],
  "Comparison of keys": [
    message`A partition whose copy has skipped offsets of the source is listed under notCompared, and promote waits, until its leader has caught up and compared the keys of both sides, within --rate. Missed offsets cause the same comparison in a compacted topic, and in a topic without an id, which may have been recreated.`,
    message`If a key differs, delete the local topic to copy it again. If the source has deleted unexpired records from before the gap, they cannot be compared: trim the local partition to the source's start offset, or accept the records with promote --force. The status shows the last result; verify and promote repeat an unsuccessful comparison.`,
  ],
};

export const verifyDetails: Details = {
  "Records that only one side has": [
    message`Old records that only one side still has are not compared, and a warning names their offsets. Those that only the source has count as missing if a copied group has not read them, or if the topic's configs do not explain their deletion here.`,
    message`retention.ms explains expired records; records without timestamps expire only together with one that has a timestamp. retention.bytes explains the oldest records of a topic without compaction, while the local partition still has that size on disk and in tiered storage. Compaction explains all records except the current value of each key.`,
    message`Each cluster compacts on its own schedule. If you turn compaction off at the source, it may therefore keep replaced values that are already gone here. Only this command finds that; delete the local topic to copy them again.`,
  ],
  "Promoted topics": [
    message`A promoted partition is complete if the source has no records in it, or if the source's high watermark has not moved past the offset that the promotion stored. Records in a new partition or a recreated topic are missing. If the source is unreachable, the partition is unknown. In both cases verify fails, and promote refuses unless you name only other topics. The status lists an unknown partition under notCompared without a warning, because that is normal some time after a migration.`,
    message`A group whose offsets in a promoted topic are higher at the source causes a warning, because its consumers will read those records again here. Once the whole mirror is promoted, newer topics and schemas of the source are not compared, and isComplete is always false.`,
  ],
};

export const promoteDetails: Details = {
  "Steps of a promotion": [
    message`The command waits until the lag is zero, no transaction is open, no consumer at the source has uncommitted records, and the source has had no writes for --quiet-period. It compares all schemas again, so raise --wait for a large or rate-limited registry. After an interruption, topics in the state promoting stay read-only until you repeat the command.`,
    message`The command also checks the topics of earlier promotions, as verify does. If you name topics, gaps in the others cause only a warning.`,
    message`If this cluster had producers before its first mirror, their ids can equal those of the source. The promotion then appends a few transaction markers, which consumers skip, but which count as lag until the next commit.`,
  ],
};
