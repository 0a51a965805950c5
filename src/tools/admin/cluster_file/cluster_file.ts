/**
 * Reads, plans and exports cluster files, for `sluice apply` and for a broker that is started with one. A cluster file
 * describes the wanted state of a cluster in YAML. It is applied in three phases:
 * 1. `readClusterFile` validates the file, and returns a planner.
 * 2. The planner compares the file with the cluster, and returns steps. Brokers validate the changes that have a dry
 *    run.
 * 3. The caller runs the steps. Sections that the file omits are left alone, even with `--prune`.
 */

import { dirname, resolve } from "node:path";
import { Document, isScalar, visit } from "yaml";
import { NotServedError } from "../../../client/errors.ts";
import { savedText } from "../../../common/core/text/text_file.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { mayMissTopics } from "../access/hidden.ts";
import { aclsSection } from "./acls.ts";
import { configsSection } from "./configs.ts";
import { Field } from "./field.ts";
import { groupsSection } from "./groups.ts";
import { mirrorsSection } from "./mirrors.ts";
import { defaultsStep, inSafeOrder } from "./order.ts";
import { quotasSection } from "./quotas.ts";
import { schemasSection } from "./schemas.ts";
import { Variables } from "./secrets.ts";
import type { Planner, Target } from "./section.ts";
import { topicsSection } from "./topics.ts";
import { usersSection } from "./users.ts";
import type { Step } from "../plan.ts";

/**
 * The sections in the order in which they are applied. ACLs and users are last, because they may lock out the user who
 * applies the file. {@link inSafeOrder} moves the defaults that delete records.
 */
const sections = {
  configs: configsSection,
  topics: topicsSection,
  groups: groupsSection,
  schemas: schemasSection,
  mirrors: mirrorsSection,
  quotas: quotasSection,
  acls: aclsSection,
  users: usersSection,
};

export type SectionName = keyof typeof sections;
export const SECTION_NAMES = Object.keys(sections) as SectionName[];

export interface FileAccess {
  readonly disk: Pick<Disk, "readFile">;
  env(name: string): string | undefined;
  /**
   * The content of the cluster file, given directly instead of being read from disk. It is either bytes or an object
   * with the same structure as the YAML.
   */
  readonly content?: object | undefined;
}

/**
 * Reads and validates a cluster file and the files that it refers to. Throws `UsageError`, with the line number, for
 * invalid content, and `DiskError` if reading fails.
 */
export function readClusterFile(
  path: string,
  { disk, env, content = disk.readFile(path) }: FileAccess,
): Planner {
  const root = Field.parse(path, content instanceof Uint8Array ? savedText(path, content) : content);
  // An empty file is rejected, because it may be the result of a failed export.
  if (root.isBlank) throw root.invalid('the file is empty; expected a section such as "topics:"');
  // As in files of Docker Compose and GitLab, these keys hold anchors for merge keys.
  const fields = root.fields(SECTION_NAMES, { ignores: /^(x-|\.)/ });
  const sources = { env, readFile: (other: string) => disk.readFile(resolve(dirname(path), other)) };
  const planners = SECTION_NAMES.flatMap((name) =>
    fields[name] ? sections[name].read(fields[name], sources) : []
  );
  return async (options) => {
    const filtered = (["topics", "schemas"] as const).filter((name) => fields[name]);
    if (options.prune && filtered.length > 0 && await mayMissTopics(options.cluster)) {
      options.note(
        `warning: --prune may be incomplete: it covers only the ${
          filtered.join(" and ")
        } that this user is ` +
          "authorized to see",
      );
    }
    let steps: Step[] = [];
    const soFar = () => ({ ...options, defaults: defaultsStep(steps)?.configs ?? [] });
    for (const plan of planners) steps = steps.concat(await plan(soFar()));
    return await inSafeOrder(steps, soFar());
  };
}

/** Exports the sections `names` of a cluster as the YAML text of a cluster file. Empty sections are left out. */
export async function exportCluster(target: Target, names: readonly SectionName[]): Promise<string> {
  const variables = new Variables();
  const content = new Map<string, unknown>();
  for (const name of SECTION_NAMES.filter((one) => names.includes(one))) {
    try {
      const section = await sections[name].export(target, variables);
      if (("size" in section ? section.size : section.length) > 0) content.set(name, section);
    } catch (error) {
      if (!(error instanceof NotServedError)) throw error;
      target.note(`cannot export the section "${name}": ${error.message}`);
    }
  }
  const document = new Document(content, { aliasDuplicateObjects: false });
  visit(document, {
    Seq: (_, list) => void (list.flow = list.items.every(isScalar)),
    // Without quotes, this name would be a merge key.
    Scalar: (_, text) => void (text.value === "<<" && (text.type = "QUOTE_DOUBLE")),
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
