import { h, soft } from './dom.ts';

/** An entry of a description list. */
export type Fact = readonly [name: string, value: HTMLElement | string, isWide?: boolean];

export const factElement = ([name, value, isWide]: Fact): HTMLElement =>
  h('div', { class: isWide === true && 'wide' }, h('dt', {}, name), h('dd', {}, value));

export const unknown = (): HTMLElement => soft('unknown');

export const factCard = (...facts: Fact[]): HTMLElement =>
  h('section', { class: 'card' }, h('dl', { class: 'facts' }, ...facts.map(factElement)));
