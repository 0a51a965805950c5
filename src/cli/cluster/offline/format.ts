/** `sluice cluster format`. */

import { formatDirectory } from "../../../engine/data_dir/format_mark.ts";
import { defineCommand } from "../../command.ts";
import { ExitCode, print } from "../../context.ts";
import { argument, message, string } from "../../shared/values/options.ts";
import { whileStopped } from "./stopped_node.ts";

export const formatCommand = defineCommand({
  options: {
    directory: argument(string({ metavar: "DIR" }), {
      description: message`The data directory of the first node, or its metadata.log.dir if that is set.`,
    }),
  },
  description:
    message`Allows the node with this data directory to form a new cluster at its next start. Run it once, on the first node of the --join list, as the user that runs the node, and never from a service file: a disk that is not mounted would then form a second cluster. A node does not need it if its controller is on loopback, or if its --controllers list names another node.`,
  examples: [["sluice cluster format /var/lib/sluice", "Before the first start of the first node"]],
  async run({ directory }, context) {
    const { disk } = context.platform;
    if (!disk.exists(directory)) {
      disk.makeDirectory(directory);
      disk.makePrivate?.(directory);
    }
    await whileStopped(context, [directory], () => formatDirectory(disk, directory));
    await print(context, `The node that starts with "${directory}" may form a new cluster.\n`);
    return ExitCode.DONE;
  },
});
