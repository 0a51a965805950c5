import { stream } from "sluice/stream";

stream("orders").groupByKey().count().to("sums");
