/** All workloads, in the order in which they run. */

import { durableWorkloads } from "./durable.ts";
import { KAFKA_SIDES, type LifeWorkload, startAndIdle } from "./life.ts";
import { tenTimesWorkloads } from "./ten_times.ts";
import { loadWorkloads } from "./under_load.ts";

export const lifeWorkloads: readonly LifeWorkload[] = [
  startAndIdle,
  ...tenTimesWorkloads,
  ...durableWorkloads,
];

export const allWorkloads: readonly Pick<LifeWorkload, "name" | "title" | "sides">[] = [
  ...lifeWorkloads,
  ...loadWorkloads.map(({ name, title }) => ({ name, title, sides: KAFKA_SIDES })),
];
