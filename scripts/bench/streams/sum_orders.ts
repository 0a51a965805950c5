import { stream } from "sluice/stream";

stream<{ readonly total: number }>("orders")
  .groupByKey()
  .aggregate(
    () => ({ count: 0, sum: 0, largest: 0 }),
    ({ count, sum, largest }, { total }) => ({
      count: count + 1,
      sum: sum + total,
      largest: Math.max(largest, total),
    }),
  )
  .to("sums");
