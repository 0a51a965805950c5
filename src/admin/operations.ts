/** All operations: every export of these files that `operation` has made. */

import * as groupChanges from "./groups/change.ts";
import * as groups from "./groups/describe.ts";
import type { AnyOperation } from "./operation.ts";
import * as topicChanges from "./topics/change.ts";
import * as topics from "./topics/describe.ts";

const files: readonly object[] = [topics, topicChanges, groups, groupChanges];

export const operations: readonly AnyOperation[] = files.flatMap((file) => Object.values(file))
  .filter((value) => typeof value === "object" && "route" in value && "run" in value);
