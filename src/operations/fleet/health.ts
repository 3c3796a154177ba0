import type { ServerSpec } from '../../api/members.ts';
import type { Guidance, InstanceReport } from '../../server/node/guidance.ts';
import { type InstanceHealth, voterIds } from './policy.ts';
import { FAILURE_MEMORY, type Progress, type Survey } from './survey.ts';

/** How long an instance must stay up for each failure but the first, and at most, to be trusted again, in ms. */
const PROBATION = { step: 10_000, longest: 30_000 };
/** The instances on one volume notice a change some seconds apart, so a shortage counts only after this many ms. */
const SHORTAGE_TIME = 4000;

interface Course {
  /** The instance's progress while it is up; undefined while it is down. */
  up: Progress | undefined;
  /** When the instance came up or went down. */
  since: number;
  failures: number;
  /** The last progress whose pauses have been counted or excused. */
  counted?: Progress;
  hasHungDisk?: boolean;
  /** Since when it has had strangers; undefined if it has none. */
  estrangedAt?: number;
  /** Since when it has been short of space; undefined if it is not. */
  shortAt?: number;
  /** The last report on its connection. */
  report?: InstanceReport;
}

/** The recent history of each instance, as one leader has seen it. */
export class HealthHistory {
  readonly #courses = new Map<number, Course>();

  /** Adds a survey. Returns the members, and the other instances that are connected or have just been. */
  update(survey: Survey, members: readonly ServerSpec[], { instances, autopilot }: Guidance): InstanceHealth[] {
    const { now, progress, departed } = survey;
    for (const { id } of [...members, ...progress.filter(({ isTimely }) => isTimely)])
      if (!this.#courses.has(id)) this.#courses.set(id, { up: undefined, since: now, failures: 0 });
    const voters = voterIds(members);
    const timelyVoters = progress.filter(({ id, isTimely }) => isTimely && voters.includes(id));
    const leaderRestarts = Math.max(...progress.map(({ report }) => report?.leaderRestarts ?? 0));
    const result: InstanceHealth[] = [];
    for (const [id, course] of this.#courses) {
      const member = members.find((server) => server.id === id);
      const current = progress.find((one) => one.id === id);
      advance(course, current, member, now);
      const { up, report } = course;
      const failures = course.failures + (id === survey.leaderId ? leaderRestarts : 0);
      const duration = now - course.since;
      if (up === undefined && member === undefined && duration >= FAILURE_MEMORY) this.#courses.delete(id);
      if (up === undefined && member === undefined && duration >= autopilot.replaceAfter) continue;
      const discovered = instances.find((instance) => instance.id === id);
      const probation = Math.min((failures - 1) * PROBATION.step, PROBATION.longest);
      const strangers = timelyVoters
        .filter((voter) => up !== undefined && areCutOff(up, voter))
        .map((voter) => voter.id);
      course.estrangedAt = strangers.length === 0 ? undefined : (course.estrangedAt ?? now);
      course.shortAt = survey.shortOfSpace.includes(id) ? (course.shortAt ?? now) : undefined;
      result.push({
        id,
        isUp: up !== undefined,
        duration,
        isFollower: up?.isFollower === true,
        isLeaving: (report ?? discovered)?.isLeaving === true,
        isFlapping: failures > 1 && (up === undefined || duration < probation),
        hasRelapsed: failures > 1,
        hasDeparted: departed.has(id),
        isSynchronising: survey.synchronising.includes(id),
        hasHungDisk: course.hasHungDisk === true,
        isShortOfSpace: now - (course.shortAt ?? now) >= SHORTAGE_TIME,
        strangers,
        estrangedFor: now - (course.estrangedAt ?? now),
        spec: report?.spec ?? discovered?.spec ?? member,
        place: (report ?? discovered)?.place,
      });
    }
    // If most voters fail together, as on shared storage, that says nothing about any one of them.
    if (timelyVoters.length <= voters.length / 2)
      for (const [id, course] of this.#courses) {
        course.failures = 0;
        course.counted = progress.find((one) => one.id === id);
      }
    return result;
  }
}

const areCutOff = (a: Progress, b: Progress): boolean =>
  a.report?.unreached.includes(b.id) === true || b.report?.unreached.includes(a.id) === true;

const pausesOf = (progress: Progress | undefined): number => progress?.report?.pauses ?? 0;

function advance(course: Course, current: Progress | undefined, member: ServerSpec | undefined, now: number): void {
  const before = course.up;
  const up = current?.isTimely ? current : undefined;
  if (before?.connection !== up?.connection || before?.report?.pauses !== up?.report?.pauses) {
    // An instance reconnects when its role changes, and disconnects when it has shut down.
    const isExpected = before?.isFollower === (member?.role === 'observer') || course.report?.isLeaving === true;
    // One report can bring several pauses, because a loop that rarely turns also rarely reports.
    const pauses = course.counted?.connection === up?.connection ? pausesOf(up) - pausesOf(course.counted) : 0;
    // One of the pauses of an instance that returns was counted when it went down.
    if (before === undefined) course.failures += Math.max(0, pauses - 1);
    else if (!isExpected) course.failures += Math.max(1, pauses);
    course.since = now;
  } else if (up !== undefined && now - course.since >= FAILURE_MEMORY) course.failures = 0;
  course.up = up;
  course.counted = up ?? course.counted;
  course.hasHungDisk = up === undefined && (course.hasHungDisk || current?.lateBecause === 'hung disk');
  if (up !== undefined || current?.report !== undefined) course.report = current?.report;
}
