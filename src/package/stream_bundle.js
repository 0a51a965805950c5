/** Prints the path of the bundle of `sluice/stream`, for stream.cjs. */

import { join } from "node:path";
import { bundleFolder } from "./bundle.js";

const SOURCE = "src/stream/index.ts";

const folder = await bundleFolder(SOURCE);
if (folder === null) {
  throw new Error(
    'require("sluice/stream") needs a cache that can be written: set XDG_CACHE_HOME, or use import',
  );
}
process.stdout.write(join(folder, `${SOURCE}.mjs`));
