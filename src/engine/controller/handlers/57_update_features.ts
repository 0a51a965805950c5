/**
 * UpdateFeatures (57), versions 0 to 2: finalizes feature levels (KIP-584, KIP-778).
 *
 * - If any update of a request is invalid, no level changes. A failed request gets a single error, as in Apache Kafka
 *   4.
 * - The Raft layer stores kraft.version separately (KIP-853). So the handler validates the whole request first, then
 *   upgrades kraft.version, and then writes the other levels. If that last write fails, kraft.version stays upgraded.
 * - A downgrade of metadata.version that could lose metadata is rejected even if it is requested as unsafe, as in
 *   Kafka.
 */

import {
  ELIGIBLE_LEADER_REPLICAS_VERSION,
  type FeatureRange,
  isLossyDowngrade,
  KRAFT_VERSION,
  METADATA_VERSION,
  requiredMetadataVersion,
  SUPPORTED_FEATURES,
} from "../../../common/metadata/features.ts";
import { type MetadataImage, metadataVersionOf } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  updateFeatures,
  type UpdateFeaturesRequest,
} from "../../../common/protocol/messages/57_update_features.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { eligibilityRecords, ineligibilityRecords } from "../config_changes.ts";
import type { ControllerContext } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import { upgradeKRaftVersion } from "../upkeep/kraft_upgrade.ts";
import { controllerApi } from "./declaration.ts";

type Update = UpdateFeaturesRequest["featureUpdates"][number];

const UPGRADE = 1;
const UNSAFE_DOWNGRADE = 3;

export const updateFeaturesApi = controllerApi(updateFeatures, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: {
    resources: ({ featureUpdates }, { errorCode }) =>
      errorCode === ErrorCode.NONE ? featureUpdates.map(({ feature }) => feature) : [],
  },
  serve: (controller) => async (request, { apiVersion }) => {
    const refusal = await update(controller, request, apiVersion);
    const updated = refusal === null ? request.featureUpdates : [];
    return { ...errorOf(refusal), results: updated.map(({ feature }) => ({ feature, ...errorOf(null) })) };
  },
});

async function update(
  controller: ControllerContext,
  request: UpdateFeaturesRequest,
  apiVersion: number,
): Promise<Refusal | null> {
  const { featureUpdates: updates, validateOnly, timeoutMs } = request;
  const kraft = updates.find(({ feature }) => feature === KRAFT_VERSION)?.maxVersionLevel;
  if (kraft === undefined || validateOnly || kraft === controller.quorum.kraftVersion) {
    return await write(controller, request, { apiVersion, isDryRun: validateOnly });
  }
  const problem = await write(controller, request, { apiVersion, isDryRun: true });
  if (problem !== null) return problem;
  const refusal = await upgradeKRaftVersion(controller, kraft, timeoutMs);
  if (refusal !== null) return asRequestError(refusal);
  return await write(controller, request, { apiVersion, isDryRun: false });
}

async function write(
  controller: ControllerContext,
  { featureUpdates: updates, timeoutMs }: UpdateFeaturesRequest,
  { apiVersion, isDryRun }: { readonly apiVersion: number; readonly isDryRun: boolean },
): Promise<Refusal | null> {
  const outcome = await controller.write(({ image, view }) => {
    const records: MetadataRecordDraft[] = [];
    for (const update of updates) {
      const planned = planUpdate(controller, image, { updates, update, apiVersion });
      if (planned === null) continue;
      if (isRefusal(planned)) return asRequestError(planned);
      if (update.feature === ELIGIBLE_LEADER_REPLICAS_VERSION) {
        records.push(...(update.maxVersionLevel > 0 ? eligibilityRecords : ineligibilityRecords)(view));
      }
      records.push(planned);
    }
    return { records: isDryRun ? [] : records, result: null };
  }, { timeoutMs, validateOnly: isDryRun });
  return isRefusal(outcome) ? outcome : null;
}

function asRequestError({ errorCode, message }: Refusal): Refusal {
  const text = `The update failed for all features since the following feature had an error: ${message}`;
  return refuse(errorCode, text);
}

/**
 * Validates one feature update and returns its record, or an error. Returns null for kraft.version, which the quorum
 * writes itself.
 */
function planUpdate(
  controller: ControllerContext,
  image: MetadataImage,
  { updates, update, apiVersion }: {
    readonly updates: readonly Update[];
    readonly update: Update;
    readonly apiVersion: number;
  },
): MetadataRecordDraft | Refusal | null {
  const { feature, maxVersionLevel: level } = update;
  const invalid = (why: string) =>
    refuse(
      ErrorCode.INVALID_UPDATE_VERSION,
      `Invalid update version ${level} for feature ${feature}. ${why}`,
    );
  if (updates.filter((other) => other.feature === feature).length > 1) {
    return refuse(ErrorCode.INVALID_REQUEST, `Duplicate feature ${feature}.`);
  }
  if (feature === KRAFT_VERSION) return kraftProblem(controller, level, invalid);
  const current = feature === METADATA_VERSION ? metadataVersionOf(image) : image.features.get(feature) ?? 0;
  const unsupported = supportProblem(image, feature, level);
  if (unsupported !== null) return invalid(unsupported);
  const type = apiVersion >= 1 ? update.upgradeType : update.allowDowngrade ? UPGRADE + 1 : UPGRADE;
  if (type < UPGRADE || type > UNSAFE_DOWNGRADE) {
    return invalid("The controller does not support the given upgrade type.");
  }
  if (level < current && type === UPGRADE) {
    return invalid(
      "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.",
    );
  }
  if (feature === METADATA_VERSION && level < current && isLossyDowngrade(current, level)) {
    return invalid(
      type === UNSAFE_DOWNGRADE
        ? "Unsafe metadata downgrade is not supported in this version."
        : "Refusing to perform the requested downgrade because it might delete metadata information.",
    );
  }
  const target = updates.find((other) => other.feature === METADATA_VERSION)?.maxVersionLevel;
  if ((target ?? metadataVersionOf(image)) < requiredMetadataVersion(feature, level)) {
    return invalid(`It needs metadata.version ${requiredMetadataVersion(feature, level)} or newer.`);
  }
  return { type: "FeatureLevelRecord", data: { name: feature, featureLevel: level } };
}

function kraftProblem(
  { quorum: { image, kraftVersion } }: ControllerContext,
  level: number,
  invalid: (why: string) => Refusal,
): Refusal | null {
  if (level < kraftVersion) return invalid("The quorum cannot go back to an older kraft.version.");
  const problem = supportProblem(image, KRAFT_VERSION, level);
  return problem === null ? null : invalid(problem);
}

/** Checks that every node supports a feature level. Returns the error message, or null. */
function supportProblem(image: MetadataImage, feature: string, level: number): string | null {
  const lacks = (range: FeatureRange | undefined) =>
    level !== 0 && (range === undefined || level < range.min || level > range.max);
  const own = SUPPORTED_FEATURES.get(feature);
  if (own === undefined) return "The controller does not support the given feature.";
  if (lacks(own) || level < own.min) return "Local controller does not support the given version.";
  for (const broker of image.brokers.values()) {
    if (lacks(broker.features.get(feature))) return `Broker ${broker.id} does not support this version.`;
  }
  for (const controller of image.controllers.values()) {
    if (lacks(controller.features.get(feature))) {
      return `Controller ${controller.id} does not support this version.`;
    }
  }
  return null;
}
