/** @jsxImportSource preact */
/** The Flow screen: a diagram of how records move from producers to partitions, and from there to consumer groups. */

import { useEffect, useRef } from "preact/hooks";
import { useSignal } from "@preact/signals";
import { visible } from "../../../../../common/core/text/visible.ts";
import type { FlowBand, FlowBox, FlowTopicBox } from "../flow/flow_layout.ts";
import { compact, lagText, plural, rate } from "../format.ts";
import { groupLink, PageHead, Panel } from "../parts/basics.tsx";
import { plotting } from "../parts/chart.tsx";
import { latestRate, layout } from "../state/live.ts";
import { goTo, hrefOf } from "../state/route.ts";
import { groupViews, type TopicView, topicViews } from "../state/view.ts";
import { FirstRecord } from "./first_record.tsx";

/** The maximum number of topics in the diagram, to keep it readable. The busiest ones are chosen. */
const MAX_TOPICS = 10;
const MAX_GROUPS = 10;
/** Below this width in pixels, labels show only names, without rates or lag. */
const NARROW = 560;

function busiest(topics: readonly TopicView[]): readonly TopicView[] {
  return topics
    .filter(({ isInternal }) => !isInternal)
    .sort((a, b) => (latestRate(`in:${b.name}`) ?? 0) - (latestRate(`in:${a.name}`) ?? 0))
    .slice(0, MAX_TOPICS)
    .sort((a, b) => a.name < b.name ? -1 : 1);
}

function Band({ band: { rate: now, thickness, from, to } }: { band: FlowBand }) {
  const bend = (to.x - from.x) / 2;
  const d = `M${from.x} ${from.y}C${from.x + bend} ${from.y} ${to.x - bend} ${to.y} ${to.x} ${to.y}`;
  if (now <= 0) return <path class="band idle" d={d} stroke-width="1.5" />;
  return (
    <g>
      <path class="band" d={d} stroke-width={thickness} />
      <path class={`drops ${now > 100 ? "fast" : ""}`} d={d} stroke-width={Math.min(thickness, 3)} />
    </g>
  );
}

/** A label above a box, aligned with its start, its middle or its end. */
function Label(
  { box, text, note, anchor = "start" }: {
    box: FlowBox;
    text: string;
    note: string | null;
    anchor?: "start" | "middle" | "end";
  },
) {
  return (
    <text
      x={box.x + box.width * { start: 0, middle: 0.5, end: 1 }[anchor]}
      y={box.y - 6}
      text-anchor={anchor}
    >
      <tspan class="flow-name">{text}</tspan>
      {note !== null && <tspan class="flow-rate" dx="7">{note}</tspan>}
    </text>
  );
}

function TopicBox({ box, isNarrow }: { box: FlowTopicBox; isNarrow: boolean }) {
  const most = Math.max(1e-9, ...box.partitions.map((one) => one.rate));
  return (
    <g class="flow-topic" onClick={() => goTo(["topics", box.id])}>
      {box.partitions.map(({ index, x, y, width, height, rate: now }) => (
        <rect key={index} x={x} y={y} width={width} height={height} rx="2" opacity={0.35 + 0.65 * now / most}>
          <title>{`${box.id}-${index}: ${rate(now)}`}</title>
        </rect>
      ))}
      <Label
        box={box}
        text={shortened(box.id, isNarrow)}
        note={isNarrow ? null : rate(latestRate(`in:${box.id}`))}
        anchor={isNarrow ? "middle" : "start"}
      />
    </g>
  );
}

/**
 * Returns the average position in the diagram of the topics that a group reads, or -1 if none of these topics is drawn.
 * Sorting the groups by this position reduces the crossings of the connecting bands.
 */
function placeOf(read: readonly string[], topics: readonly TopicView[]): number {
  const places = read.map((name) => topics.findIndex((topic) => topic.name === name)).filter((place) =>
    place >= 0
  );
  return places.length === 0 ? -1 : places.reduce((sum, place) => sum + place, 0) / places.length;
}

/** Shortens a name to the available space. The table below the diagram shows the full name. */
function shortened(name: string, isNarrow: boolean): string {
  const room = isNarrow ? 11 : 28;
  return visible(name.length > room ? `${name.slice(0, room - 1)}…` : name);
}

function Diagram({ width }: { width: number }) {
  const topics = busiest(topicViews.value);
  const groups = groupViews.value
    .map((group) => ({ ...group, place: placeOf(group.topics, topics) }))
    .filter(({ place }) => place >= 0)
    .sort((a, b) => a.place - b.place)
    .slice(0, MAX_GROUPS);
  const diagram = plotting()!.flowLayout(
    topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ index }) => latestRate(`in:${name}/${index}`) ?? 0),
    })),
    groups.map(({ groupId, topics: read }) => ({
      groupId,
      reads: read.map((topic) => ({ topic, rate: latestRate(`out:${topic}>${groupId}`) ?? 0 })),
    })),
    width,
  );
  const { producers, height } = diagram;
  const isNarrow = width < NARROW;
  return (
    <svg
      class="flow"
      width={width}
      height={height + 8}
      viewBox={`0 0 ${width} ${height + 8}`}
      role="img"
      aria-label="Flow of records; the table below has the same data"
    >
      {diagram.bands.map((band) => <Band key={band.id} band={band} />)}
      <rect
        class="flow-producers"
        x={producers.x}
        y={producers.y}
        width={producers.width}
        height={producers.height}
        rx="4"
      />
      <Label box={producers} text="Producers" note={isNarrow ? null : rate(latestRate("in"))} />
      {diagram.topics.map((box) => <TopicBox key={box.id} box={box} isNarrow={isNarrow} />)}
      {diagram.groups.map((box, index) => (
        <g
          key={box.id}
          class="flow-group"
          onClick={() => goTo(["groups", box.id])}
        >
          <rect x={box.x} y={box.y} width={box.width} height={box.height} rx="4" />
          <Label
            box={box}
            text={shortened(box.id, isNarrow)}
            note={isNarrow ? null : `lag ${lagText(groups[index]!, compact)}`}
            anchor="end"
          />
        </g>
      ))}
    </svg>
  );
}

function FlowList() {
  const topics = busiest(topicViews.value);
  return (
    <ul class="flow-words">
      {topics.map(({ name, partitions }) => {
        const readers = groupViews.value.filter((group) => group.topics.includes(name));
        return (
          <li key={name}>
            <a href={hrefOf(["topics", name])}>{name}</a>: {rate(latestRate(`in:${name}`))} into{" "}
            {plural(partitions.length, "partition")}; {readers.length === 0
              ? <span class="quiet">no group reads it</span>
              : readers.map(({ groupId, members }, index) => (
                <span key={groupId}>
                  {index > 0 && "; "}
                  {groupLink(groupId)} takes {rate(latestRate(`out:${name}>${groupId}`))} with{" "}
                  {plural(members.length, "member")}
                </span>
              ))}
          </li>
        );
      })}
    </ul>
  );
}

export function Flow() {
  const place = useRef<HTMLDivElement>(null);
  const width = useSignal(0);
  useEffect(() => {
    const measure = () => width.value = place.current?.clientWidth ?? 0;
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(place.current!);
    return () => observer.disconnect();
  }, []);
  const isEmpty = layout.value !== null && topicViews.value.every(({ isInternal }) => isInternal);
  return (
    <>
      <PageHead
        title="Flow"
        lead={`Shows up to ${MAX_TOPICS} of the busiest topics, and up to ${MAX_GROUPS} of their groups. The width of a band shows records per second. The rate of a group is measured from its committed offsets.`}
      />
      <div class="stack">
        {isEmpty && <FirstRecord />}
        <Panel>
          <div ref={place} class="flow-place">
            {width.value > 0 && !isEmpty && plotting() && <Diagram width={width.value} />}
          </div>
        </Panel>
        {!isEmpty && (
          <Panel title="As a table">
            <FlowList />
          </Panel>
        )}
      </div>
    </>
  );
}
