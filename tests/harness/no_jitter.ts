import { systemRandom } from "../../src/common/platform/adapters/system_random.ts";
import type { Random } from "../../src/common/platform/platform.ts";

/** With this source, each back-off has exactly its nominal length. */
export const NO_JITTER: Random = { ...systemRandom, next: () => 0.5 };
