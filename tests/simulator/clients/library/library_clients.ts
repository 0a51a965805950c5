/**
 * Applications that are written with `sluice/client`, an operator who troubles them, and the auditor of their topics.
 */

import { ConfigResourceType } from "../../../../src/common/protocol/config_resources.ts";
import type { Prng } from "../../prng.ts";
import { GroupProgress } from "../../model/group_progress.ts";
import { SentRecords } from "../../model/sent_records.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { configure } from "../shares/share_clients.ts";
import { Auditor } from "./auditor.ts";
import { ChangingTopic } from "./changing_topic.ts";
import { CopyingApplication } from "./copying_application.ts";
import { type GroupOptions, ReadingApplication } from "./reading_application.ts";
import { MAX_BATCH_BYTES, SendingApplication } from "./sending_application.ts";

/** Applications write to `from` and read it, and others copy it to `to`. */
export async function libraryClients(
  newOptions: (name: string) => ClientOptions,
  { from, to }: { readonly from: KnownTopic; readonly to: KnownTopic },
): Promise<Client[]> {
  const options = newOptions("library");
  const { context: { world }, prng } = options;
  await configure(options, [ConfigResourceType.TOPIC, from.name], { "max.message.bytes": MAX_BATCH_BYTES });
  const plan = {
    from,
    to,
    changing: new ChangingTopic(newOptions("changer")),
    sent: new SentRecords(world.findings),
    progress: new GroupProgress(world.findings),
    deliveryTimeoutMs: prng.pick([3000, 6000, 20_000]),
    awaitsFollowers: prng.chance(0.25),
  };
  const [readers, copiers] = [drawGroup("readers", prng), drawGroup("copiers", prng)];
  return [
    plan.changing,
    ...[1, 2].flatMap((number) => [
      new SendingApplication(newOptions(`sender-${number}`), `10.0.2.${number}`, plan),
      new ReadingApplication(newOptions(`reader-${number}`), `10.0.3.${number}`, plan, readers),
      new CopyingApplication(newOptions(`copier-${number}`), `10.0.4.${number}`, plan, copiers),
    ]),
    new Auditor(newOptions("auditor"), world.addMachine("10.0.5.1").boot(), plan),
  ];
}

function drawGroup(group: string, prng: Prng): GroupOptions {
  if (prng.chance(0.4)) return { group };
  const assignor = prng.pick(["range", "kafkajs", "cooperative-sticky", "cooperative-sticky"] as const);
  return { group, assignors: [assignor], sessionTimeout: prng.pick([2500, 6000]) };
}
