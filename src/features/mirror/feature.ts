/** Registers mirrors with the engine. */

import { readOnlyTopic } from "../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { refuse } from "../../engine/controller/outcome.ts";
import type { Feature } from "../feature.ts";
import type { MirrorNode } from "./context.ts";
import { alterMirrorApi as controllerAlterMirrorApi } from "./controller/1011_alter_mirror.ts";
import { updateMirrorApi } from "./controller/1012_update_mirror.ts";
import { alterMirrorApi } from "./handlers/1011_alter_mirror.ts";
import { describeMirrorsApi } from "./handlers/1013_describe_mirrors.ts";
import { fetchMirrorSourceApi } from "./handlers/1014_fetch_mirror_source.ts";
import { mirrorMetrics } from "./metrics.ts";
import type { MirrorService } from "./mirror_service.ts";
import { MirrorPlugin } from "./plugin.ts";

export interface MirrorServices extends MirrorNode {
  /** Replaces the code that is otherwise loaded on first use. */
  readonly mirrorService?: typeof MirrorService | undefined;
}

const MIRRORED = refuse(ErrorCode.POLICY_VIOLATION, "The topic is mirrored; add partitions at its source.");

export const mirrors: Feature<MirrorServices> = {
  brokerPlugin: (context, services) =>
    new MirrorPlugin(context, async (broker) => {
      const Service = services.mirrorService ?? (await import("./mirror_service.ts")).MirrorService;
      return new Service(broker, services);
    }),
  brokerApis: [alterMirrorApi, describeMirrorsApi, fetchMirrorSourceApi],
  controllerPlugin: {
    refusalOfPartitions: (image, topic) => readOnlyTopic(image, topic) === null ? undefined : MIRRORED,
  },
  controllerApis: [controllerAlterMirrorApi, updateMirrorApi],
  metrics: mirrorMetrics,
};
