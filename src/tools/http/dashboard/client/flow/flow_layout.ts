/**
 * The layout of the flow diagram: producers on the left, topics with their partitions in the middle, groups on the
 * right. Heights are proportional to records per second, with a minimum height so that everything stays visible.
 */

import { sum } from "../../../../../common/core/collections/lists.ts";

export interface FlowTopic {
  readonly name: string;
  /** The records per second produced to each partition. */
  readonly partitions: readonly number[];
}

export interface FlowGroup {
  readonly groupId: string;
  /** The records per second that the group consumes from each topic. */
  readonly reads: readonly { readonly topic: string; readonly rate: number }[];
}

export interface FlowBox {
  readonly id: string;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly rate: number;
}

export interface FlowPartition extends FlowBox {
  readonly index: number;
}

export interface FlowTopicBox extends FlowBox {
  readonly partitions: readonly FlowPartition[];
}

/** A band that connects two boxes of the diagram. `from` and `to` are the centre points of its two ends. */
export interface FlowBand {
  readonly id: string;
  readonly rate: number;
  readonly thickness: number;
  readonly from: { readonly x: number; readonly y: number };
  readonly to: { readonly x: number; readonly y: number };
}

export interface FlowDiagram {
  readonly height: number;
  readonly producers: FlowBox;
  readonly topics: readonly FlowTopicBox[];
  readonly groups: readonly FlowBox[];
  readonly bands: readonly FlowBand[];
}

const MIN_BOX = 34;
const MIN_BAND = 1.5;
const GAP = 18;
/** The height in pixels that represents the total record rate. */
const FLOW_HEIGHT = 260;

export function flowLayout(
  topics: readonly FlowTopic[],
  groups: readonly FlowGroup[],
  width: number,
): FlowDiagram {
  const inflow = sum(topics.flatMap(({ partitions }) => partitions));
  const reads = groups.flatMap((group) => group.reads);
  const scale = FLOW_HEIGHT / Math.max(inflow, sum(reads.map(({ rate }) => rate)), 1e-9);
  const boxWidth = Math.max(12, Math.min(22, width / 40));
  const thickness = (rate: number) => rate <= 0 ? 0 : Math.max(MIN_BAND, rate * scale);

  const measuredTopics = topics.map(({ name, partitions }) => {
    const rate = sum(partitions);
    const out = sum(reads.filter(({ topic }) => topic === name).map((read) => read.rate));
    return { id: name, rate, height: Math.max(MIN_BOX, rate * scale, out * scale, partitions.length * 4) };
  });
  const topicBoxes = stacked(measuredTopics, width * 0.46, boxWidth);
  const measuredGroups = groups.map(({ groupId, reads }) => {
    const rate = sum(reads.map((read) => read.rate));
    return { id: groupId, rate, height: Math.max(MIN_BOX, rate * scale) };
  });
  const groupBoxes = stacked(measuredGroups, width - boxWidth, boxWidth);
  const height = Math.max(bottomOf(topicBoxes), bottomOf(groupBoxes), MIN_BOX * 2);
  const sourceHeight = Math.max(MIN_BOX, inflow * scale);
  const producers = {
    id: "producers",
    x: 0,
    y: (height - sourceHeight) / 2,
    width: boxWidth,
    height: sourceHeight,
    rate: inflow,
  };
  return {
    height,
    producers,
    topics: topicBoxes.map((box, index) => ({
      ...box,
      partitions: partitionsOf(box, topics[index]!.partitions),
    })),
    groups: groupBoxes,
    bands: bandsOf(producers, topicBoxes, groupBoxes, groups, thickness),
  };
}

/** Places boxes of the given sizes in a column, one below the other. */
function stacked(sizes: readonly Omit<FlowBox, "x" | "y" | "width">[], x: number, width: number): FlowBox[] {
  let y = GAP;
  return sizes.map((size) => {
    const box = { ...size, x, y, width };
    y += size.height + GAP + 16;
    return box;
  });
}

function bottomOf(boxes: readonly FlowBox[]): number {
  const last = boxes.at(-1);
  return last === undefined ? 0 : last.y + last.height + GAP;
}

/** Divides a topic's box into equally high boxes, one per partition. Their shading shows how busy each partition is. */
function partitionsOf(box: FlowBox, rates: readonly number[]): FlowPartition[] {
  const height = box.height / Math.max(1, rates.length);
  return rates.map((rate, index) => ({
    id: `${box.id}/${index}`,
    index,
    x: box.x,
    y: box.y + index * height,
    width: box.width,
    height: Math.max(1, height - 1),
    rate,
  }));
}

function bandsOf(
  producers: FlowBox,
  topics: readonly FlowBox[],
  boxes: readonly FlowBox[],
  groups: readonly FlowGroup[],
  thickness: (rate: number) => number,
): FlowBand[] {
  const bands: FlowBand[] = [];
  const sources = new Slots(producers);
  const leaving = new Map(topics.map((box) => [box.id, new Slots(box)]));
  for (const box of topics) {
    const size = thickness(box.rate);
    const middle = box.y + box.height / 2;
    bands.push({
      id: `>${box.id}`,
      rate: box.rate,
      thickness: size,
      from: { x: producers.x + producers.width, y: sources.take(size) },
      to: { x: box.x, y: middle },
    });
  }
  for (const [index, { groupId, reads }] of groups.entries()) {
    const box = boxes[index]!;
    const arriving = new Slots(box);
    for (const { topic, rate } of reads) {
      const source = topics.find(({ id }) => id === topic);
      if (source === undefined) continue;
      const size = thickness(rate);
      bands.push({
        id: `${topic}>${groupId}`,
        rate,
        thickness: size,
        from: { x: source.x + source.width, y: leaving.get(topic)!.take(size) },
        to: { x: box.x, y: arriving.take(size) },
      });
    }
  }
  return bands;
}

/** Allocates positions along the side of a box, from top to bottom. */
class Slots {
  #next: number;
  readonly #end: number;

  constructor({ y, height }: FlowBox) {
    this.#next = y;
    this.#end = y + height;
  }

  /** Reserves the next `size` pixels, and returns the y coordinate of their centre. */
  take(size: number): number {
    const room = Math.max(size, 4);
    const middle = Math.min(this.#next + room / 2, this.#end - Math.min(room, 4) / 2);
    this.#next += room;
    return middle;
  }
}
