import type { DecisionView, FleetView, InstanceView } from '../page-views.ts';
import { card, fill, h, soft, table } from './dom.ts';
import { type Fact, factElement, unknown } from './facts.ts';
import { time } from './format.ts';

const OBSTACLES: Readonly<Record<Exclude<FleetView['state'], 'current'>, string>> = {
  'no quorum': 'Health is unknown, because this instance has no quorum. These are the members that it last knew.',
  'no answer': 'Health is unknown, because the leader did not answer this instance in time.',
  'not permitted': 'Only super users and holders of the client secret can see the health of the fleet.',
};

/** The problems that a deployment causes, and that pass by themselves. */
const ROUTINE: readonly string[] = ['synchronising', 'shutting down'];

/** The cards of a fleet. They outlive each update, so that their lists keep their scroll positions. */
export class FleetCards {
  readonly #summary = h('section', { class: 'card stack', id: 'summary' });
  readonly #instances = h('div', { class: 'scroll', id: 'instances', tabindex: 0 });
  readonly #decisions = h('div', { class: 'scroll', id: 'decisions', tabindex: 0 });
  readonly elements: readonly HTMLElement[] = [
    h('div', { class: 'grid' }, this.#summary),
    h(
      'div',
      { class: 'grid fleet' },
      card('Instances', this.#instances),
      card('Latest autopilot decisions', this.#decisions),
    ),
  ];

  show(fleet: FleetView, ownId: number): void {
    const { state, decisions, split } = fleet;
    fill(
      this.#summary,
      split !== undefined && h('div', { class: 'bad' }, h('strong', {}, 'The fleet is split'), `, because ${split}.`),
      state !== 'current' && h('div', { class: 'warn' }, OBSTACLES[state]),
      h('dl', { class: 'facts' }, ...summaryFacts(fleet).map(factElement)),
    );
    fill(this.#instances, instanceTable(fleet, ownId));
    fill(this.#decisions, decisions === null ? unknown() : decisionList(decisions));
  }
}

const isUnhealthy = ({ problems }: InstanceView): boolean => problems !== null && problems.length > 0;

function summaryFacts({ state, instances, failuresTolerated, majorityIn, targetVoters }: FleetView): Fact[] {
  const withRole = (role: string): number => instances.filter((instance) => instance.role === role).length;
  const judged = (value: number, isGood: boolean): HTMLElement => h('span', { class: isGood ? 'good' : 'warn' }, value);
  const [voters, unhealthy] = [withRole('voter'), instances.filter(isUnhealthy).length];
  return [
    ['failures tolerated', failuresTolerated === null ? unknown() : judged(failuresTolerated, failuresTolerated > 0)],
    ['can lose a machine', machineLoss(failuresTolerated, majorityIn)],
    ['majority of votes', spreadOf(majorityIn)],
    ['unhealthy', state === 'current' ? judged(unhealthy, unhealthy === 0) : unknown()],
    ['voters', (targetVoters ?? voters) === voters ? `${voters}` : `${voters}, target ${targetVoters}`],
    ['observers', `${withRole('observer')}`],
    ['spares', state === 'current' ? `${instances.filter(({ isSpare }) => isSpare).length}` : unknown()],
  ];
}

/** A majority in one zone says nothing about its machines. */
function machineLoss(tolerated: number | null, majorityIn: FleetView['majorityIn']): HTMLElement {
  if (tolerated === null) return unknown();
  if (tolerated < 1 || majorityIn?.startsWith('machine')) return h('span', { class: 'warn' }, 'no');
  return majorityIn === null ? h('span', { class: 'good' }, 'yes') : unknown();
}

function spreadOf(majorityIn: FleetView['majorityIn']): HTMLElement {
  if (majorityIn === undefined) return unknown();
  return h(
    'span',
    { class: majorityIn === null ? 'good' : 'warn' },
    majorityIn === null ? 'spread' : `in ${majorityIn}`,
  );
}

/** Voters come first and then whatever needs attention, so that a large fleet needs no scrolling. */
function instanceTable({ instances, leaderId }: FleetView, ownId: number): HTMLElement {
  const rank = (one: InstanceView): number =>
    [one.id === leaderId, one.role === 'voter', isUnhealthy(one), one.role !== 'observer', true].indexOf(true);
  const rows = instances
    .toSorted((a, b) => rank(a) - rank(b) || a.id - b.id)
    .map((instance) => {
      const { id, address, role, isSpare } = instance;
      return [
        h('span', {}, h('strong', {}, id), id === ownId && soft(' (this)')),
        id === leaderId ? `${role}, leader` : isSpare ? `${role}, spare` : role,
        healthOf(instance),
        address ?? unknown(),
      ];
    });
  return table(['id', 'role', 'health', 'address'], rows);
}

function healthOf({ problems, cutOffFrom }: InstanceView): HTMLElement {
  if (problems === null) return unknown();
  if (problems.length === 0) return h('span', { class: 'good' }, 'healthy');
  const details: Record<string, string> = {
    'cut off': ` from ${cutOffFrom?.join(' and ')}`,
    'hung disk': ' or full thread pool',
  };
  const texts = problems.map((text) => text + (details[text] ?? ''));
  return h('span', { class: problems.every((text) => ROUTINE.includes(text)) ? 'warn' : 'bad' }, texts.join(', '));
}

function decisionList(decisions: readonly DecisionView[]): HTMLElement {
  if (decisions.length === 0) return soft('None that this instance knows of.');
  const entries = decisions.flatMap(({ time: at, leaderId, text, failure }) => [
    h('dt', {}, `${time(at)}, leader ${leaderId}`),
    h('dd', {}, text, failure !== undefined && h('div', { class: 'bad' }, `failed: ${failure}`)),
  ]);
  return h('dl', { class: 'decisions' }, ...entries);
}
