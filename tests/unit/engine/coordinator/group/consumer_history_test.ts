/**
 * Random histories of a consumer group (KIP-848): members of both protocols come, go, die and change their minds,
 * requests and answers are lost, appends take their time or fail, and coordinators change. Nobody ever reads what another member reads; and when
 * all is calm, every partition is read by one, and nobody has two more than another.
 */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { ClassicMember, ConsumerWorld, GROUP, Member, topicsOf } from "./consumer_world.ts";
import { verifyShard } from "./verify.ts";

const COUNTS = { a: 4, b: 3, c: 2 };
const SUBSCRIPTIONS = [["a"], ["a", "b"], ["b", "c"], ["a", "b", "c"], []];

/** What happens, to whom, and how. */
type Happening = [what: number, who: number, how: number];

class Story {
  readonly world = new ConsumerWorld(topicsOf(COUNTS));
  readonly members: (Member | ClassicMember)[] = [];
  /** Answers that are on their way, by member: it has one heartbeat under way at a time. */
  readonly #open = new Map<Member | ClassicMember, number>();
  #joined = 0;
  /** The group.instance.ids of static members that are gone: others may come back with them. */
  readonly #vacant: string[] = [];
  readonly #classicOfSeven: number;

  /** `classicOfSeven`: how many of seven members speak the classic protocol. */
  constructor(classicOfSeven: number) {
    this.#classicOfSeven = classicOfSeven;
    this.world.driver.autoAppend = false;
  }

  happen([what, who, how]: Happening): void {
    const { driver } = this.world;
    const member = this.members[who % Math.max(1, this.members.length)];
    if (what < 15 || member === undefined) {
      if (this.members.length < 5) this.members.push(this.#newMember(how));
    } else if (what < 55) this.#beat(member);
    else if (what < 60) {
      this.#open.delete(member);
      member.miss();
    } else if (what < 65) member.subscribe(SUBSCRIPTIONS[how % 5]!);
    else if (what < 70) {
      this.members.splice(this.members.indexOf(member), 1);
      if (member.instanceId !== null) this.#vacant.push(member.instanceId);
      // Some say goodbye, others are killed.
      if (how % 2 === 0) this.#sayGoodbye(member, how);
    } else if (what < 85) driver.appendAll();
    else if (what < 88 && driver.inFlight.length > 0) {
      driver.appendFailed(driver.inFlight[0]!.appendId, ErrorCode.NOT_ENOUGH_REPLICAS);
    } else if (what < 90) {
      driver.restart();
      for (const one of this.#open.keys()) one.miss();
      this.#open.clear();
    } else driver.advance(how * 20);
    this.#listen();
    this.#check();
  }

  #newMember(how: number): Member | ClassicMember {
    const topics = SUBSCRIPTIONS[how % 5]!;
    const id = ++this.#joined;
    const instanceId = how % 3 === 0 ? this.#vacant.pop() ?? `static${id}` : null;
    return how % 7 < this.#classicOfSeven
      ? new ClassicMember(topics, how % 2 === 0, COUNTS, instanceId)
      : new Member(`m${id}`, topics, instanceId);
  }

  #sayGoodbye(member: Member | ClassicMember, how: number): void {
    const { memberId, instanceId } = member;
    if (member instanceof Member) {
      const memberEpoch = instanceId !== null && how % 4 === 0 ? -2 : -1;
      return void this.world.send(member.request({ memberEpoch }));
    }
    // Static members of the classic protocol never do.
    if (instanceId !== null) return;
    const context = { apiVersion: 3, clientId: "classic", clientHost: "/127.0.0.1" };
    const members = [{ memberId, groupInstanceId: null, reason: null }];
    const request = { groupId: GROUP, memberId, members };
    this.world.driver.step({ type: "leaveGroup", token: this.world.newToken(), context, request });
  }

  /** From here on everything works. */
  calm(): void {
    const { world } = this;
    world.driver.autoAppend = true;
    world.driver.appendAll();
    this.#listen();
    for (const one of this.#open.keys()) one.miss();
    // Whoever was killed is found out.
    world.driver.advance(0);
    world.settle(this.members);
    this.#check();
    if (this.members.some((member) => member instanceof Member)) {
      const { groupState, members } = world.describe();
      assert.equal(groupState, "Stable");
      assert.equal(members.length, this.members.length);
    }
    for (const [topic, count] of Object.entries(COUNTS)) {
      const readers = this.members.filter(({ topicNames }) => topicNames.includes(topic));
      const read = readers.flatMap(({ held }) => [...held].filter((name) => name.startsWith(topic)));
      assert.equal(new Set(read).size, readers.length > 0 ? count : 0, `all of ${topic} is read`);
    }
    // The classic members of a group without others assign in their own way.
    if (!this.members.some((member) => member instanceof Member)) return;
    const everything = this.members.filter(({ topicNames }) => topicNames.length === 3);
    const sizes = everything.map(({ held }) => held.size);
    if (sizes.length > 1) assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, `${sizes} is level`);
  }

  #beat(member: Member | ClassicMember): void {
    if (!this.#open.has(member)) this.#open.set(member, this.world.speak(member));
  }

  #listen(): void {
    for (const [member, token] of this.#open) {
      const reply = this.world.replies.get(token);
      if (reply === undefined) continue;
      this.#open.delete(member);
      member.hear(reply as never);
    }
  }

  /** Members that the group has do not share a partition. */
  #check(): void {
    verifyShard(this.world.driver.shard);
    const { members } = this.world.describe();
    const known = new Set(members.map(({ memberId }) => memberId));
    const readers = new Map<string, string>();
    for (const { memberId, held } of this.members) {
      if (!known.has(memberId)) continue;
      for (const name of held) {
        assert.equal(readers.get(name), undefined, `${name} is read by ${readers.get(name)} and ${memberId}`);
        readers.set(name, memberId);
      }
    }
  }
}

for (const [who, classicOfSeven] of [["members of one protocol", 0], ["members of both", 4]] as const) {
  Deno.test(`consumer group: ${who} never own the same partition, and eventually own all`, async () => {
    const happening: fc.Arbitrary<Happening> = fc.tuple(fc.nat(99), fc.nat(99), fc.nat(999));
    await fc.assert(
      fc.property(fc.array(happening, { minLength: 1, maxLength: 300, size: "max" }), (happenings) => {
        const story = new Story(classicOfSeven);
        for (const each of happenings) story.happen(each);
        story.calm();
      }),
      { numRuns: Number(Deno.env.get("RUNS") ?? 150) },
    );
  });
}
