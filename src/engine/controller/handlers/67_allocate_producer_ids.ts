/** AllocateProducerIds (67), version 0: a block of producer ids that no broker has used before (KIP-730). */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { allocateProducerIds } from "../../../common/protocol/messages/67_allocate_producer_ids.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { isRefusal } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

/** The number of producer ids per block. It matches Kafka's, so that the metadata logs look the same. */
const BLOCK_SIZE = 1000;
/**
 * At its first allocation after an election, the controller skips a random number of blocks, fewer than this. The
 * metadata may have been restored from a backup, and producers of the lost history may still use the next ids. Brokers
 * would drop the batches of two producers with one id as duplicates.
 */
const MAX_SKIPPED_BLOCKS = 2 ** 20;

export const allocateProducerIdsApi = controllerApi(allocateProducerIds, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve(controller) {
    // The first epoch of a cluster has no history before it.
    let lastEpoch = 1;
    return async ({ brokerId, brokerEpoch }) => {
      const outcome = await controller.write(({ image, view }) => {
        const problem = view.staleBroker(brokerId, brokerEpoch);
        if (problem !== null) return problem;
        const { leaderEpoch } = controller.quorum.leadership;
        const skipped = leaderEpoch === lastEpoch ? 0 : controller.platform.random.below(MAX_SKIPPED_BLOCKS);
        lastEpoch = leaderEpoch;
        const producerIdStart = image.nextProducerId + skipped * BLOCK_SIZE;
        const nextProducerId = producerIdStart + BLOCK_SIZE;
        return {
          records: [{ type: "ProducerIdsRecord", data: { brokerId, brokerEpoch, nextProducerId } }],
          result: { errorCode: ErrorCode.NONE, producerIdStart, producerIdLen: BLOCK_SIZE },
        };
      });
      if (!isRefusal(outcome)) return outcome.result;
      return { errorCode: outcome.errorCode, producerIdStart: 0, producerIdLen: 0 };
    };
  },
});
