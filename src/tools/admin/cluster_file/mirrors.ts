/**
 * The section `mirrors` of a cluster file: the fields of the operation `createMirror`, by mirror name. With `--prune`,
 * mirrors that the file omits are deleted, which makes their topics writable. An export leaves out promoted mirrors.
 */

import { BrokerError } from "../../../client/errors.ts";
import { parseRate } from "../../../common/config/units.ts";
import { isSameList } from "../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { MirrorDescription } from "../../../common/protocol/own/mirrors.ts";
import { alterMirror, createMirror, topicPattern } from "../mirrors/change.ts";
import { deleteMirror } from "../mirrors/promote.ts";
import { mirrorName, queryMirrors } from "../mirrors/requests.ts";
import { mustBeAccepted, type Step } from "../plan.ts";
import type { Field } from "./field.ts";
import { readSecret, type Sources } from "./secrets.ts";
import { isPruned, type PlanOptions, type Section, tellBeyond } from "./section.ts";

function readMirror(name: string, field: Field, sources: Sources) {
  const { source, clientConfigs, topics, groups, followTrims, from, rate } = field
    .fields(["source", "clientConfigs", "topics", "groups", "followTrims", "from", "rate"]);
  const rateText = rate?.text();
  return {
    field,
    mirror: field.parsed(() => mirrorName.read(name)),
    source: (source ?? field.missing("source")).read(createMirror.input.source),
    secrets: new Map(
      [...clientConfigs?.entries() ?? []].map(([name, value]) => [name, readSecret(value, sources)]),
    ),
    topics: topics?.oneOrMore().map((one) => one.read(topicPattern)),
    groups: groups?.list().map((one) => one.text()),
    followTrims: followTrims?.list().map((one) => one.read(topicPattern)),
    from: from?.read(createMirror.input.from),
    rate: rate?.parsed(() => rateText === "0" ? 0 : parseRate(rateText!)),
  };
}

/** Omitted `clientConfigs` are removed, and other omitted settings are kept. `from` applies only to a new mirror. */
async function planMirror(
  { mirror, source, secrets, topics, groups, followTrims, from, rate }: ReturnType<typeof readMirror>,
  now: MirrorDescription | undefined,
  options: PlanOptions,
): Promise<readonly Step[]> {
  const { cluster } = options;
  const connection = { source, clientConfigs: Object.fromEntries(secrets) };
  if (now === undefined) {
    return (await createMirror.plan(cluster, {
      mirror,
      ...connection,
      topics,
      groups,
      followTrims,
      from,
      rate,
    })).steps;
  }
  // The brokers hide the values of client configs, so those cannot be compared and are always written.
  const reconnects = source !== now.source || secrets.size > 0 || now.clientConfigs.length > 0;
  const changes = {
    ...reconnects && connection,
    ...topics !== undefined && !isSameList(topics, now.topicPatterns) && { topics },
    ...groups !== undefined && !isSameList(groups, now.groupPatterns) && { groups },
    ...followTrims !== undefined && !isSameList(followTrims, now.followTrims) && { followTrims },
    ...rate !== undefined && rate !== now.bytesPerSecond && { rate },
  };
  if (Object.keys(changes).length === 0) return [];
  const { steps } = await alterMirror.plan(cluster, { mirror, ...changes });
  await mustBeAccepted(cluster, steps);
  return steps;
}

/** Passes the mirror to `options.postpone` if the brokers cannot use its source. */
async function planOrPostpone(
  wanted: ReturnType<typeof readMirror>,
  existing: readonly MirrorDescription[],
  options: PlanOptions,
): Promise<readonly Step[]> {
  const plan = (mirrors: readonly MirrorDescription[]) =>
    planMirror(wanted, mirrors.find(({ name }) => name === wanted.mirror), options);
  try {
    return await plan(existing);
  } catch (error) {
    const isUnusable = error instanceof BrokerError && error.code === ErrorCode.INVALID_CONFIG;
    if (!isUnusable || options.postpone === undefined) throw error;
    options.postpone({
      mirror: wanted.mirror,
      error,
      plan: async () => await plan((await queryMirrors(options.cluster)).mirrors),
    });
    return [];
  }
}

export const mirrorsSection: Section = {
  read(section, sources) {
    const wanted = [...section.entries()].map(([name, field]) => readMirror(name, field, sources));
    return async (options) => {
      const { mirrors } = await section.requested(queryMirrors(options.cluster));
      const steps: Step[] = [];
      for (const one of wanted) {
        steps.push(...await one.field.requested(planOrPostpone(one, mirrors, options)));
      }
      const others = mirrors.map(({ name }) => name).filter((name) =>
        !wanted.some(({ mirror }) => mirror === name)
      );
      tellBeyond(options, "mirror", others);
      for (const mirror of others.filter((name) => isPruned(options, name))) {
        steps.push(
          ...(await section.requested(deleteMirror.plan(options.cluster, { mirror, force: options.force })))
            .steps,
        );
      }
      return steps;
    };
  },
  async export({ cluster }, variables) {
    const { mirrors } = await queryMirrors(cluster);
    return new Map(
      mirrors.filter(({ state }) => state !== "promoted").map(({ name, clientConfigs, ...mirror }) => [name, {
        source: mirror.source,
        ...clientConfigs.length > 0 &&
          {
            clientConfigs: new Map(
              clientConfigs.map((config) => [config, variables.for(`${name}_${config}`)]),
            ),
          },
        topics: mirror.topicPatterns,
        groups: mirror.groupPatterns,
        ...mirror.followTrims.length > 0 && { followTrims: mirror.followTrims },
        ...mirror.fromMs >= 0 && { from: new Date(mirror.fromMs).toISOString() },
        ...mirror.bytesPerSecond > 0 && { rate: mirror.bytesPerSecond },
      }]),
    );
  },
};
