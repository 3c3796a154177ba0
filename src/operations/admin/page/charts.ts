import uPlot from 'uplot';
import { h } from './dom.ts';
import { clock, zone } from './format.ts';

/** Points that a chart keeps: ten minutes. */
const MAX_POINTS = 300;
const HEIGHT = 150;

const color = (name: string): string => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** A line for each label, which grows with every `add`. */
export class Chart {
  readonly element: HTMLElement;
  readonly #labels: readonly string[];
  readonly #values: (number | null)[][];
  #plot: uPlot | undefined;

  constructor(title: string, labels: readonly string[], scope: string) {
    this.#labels = labels;
    this.#values = [[], ...labels.map(() => [])];
    this.element = h(
      'section',
      { class: 'card', 'aria-label': title },
      h('h2', {}, title),
      h('div', { class: 'soft scope' }, scope),
    );
  }

  add(time: number, values: readonly (number | null)[]): void {
    this.#values[0].push(time / 1000);
    for (const [i, value] of values.entries()) this.#values[i + 1].push(value);
    if (this.#values[0].length > MAX_POINTS) for (const list of this.#values) list.shift();
    if (this.#plot === undefined) this.#draw();
    else this.#plot.setData(this.#values as uPlot.AlignedData);
  }

  #draw(): void {
    const axis = { stroke: color('--soft'), grid: { stroke: color('--line'), width: 1 }, ticks: { show: false } };
    const strokes = [color('--accent'), color('--warn'), color('--good')];
    const width = (): number => this.element.clientWidth - 34;
    this.#plot = new uPlot(
      {
        width: width(),
        height: HEIGHT,
        cursor: { y: false },
        scales: { y: { range: (_plot, _min, max) => [0, Math.max(max * 1.1, 1)] } },
        axes: [
          { ...axis, space: 70, values: (_plot, times) => times.map((time) => clock(time * 1000)) },
          { ...axis, size: 55 },
        ],
        series: [
          { label: `Time (${zone(Date.now())})`, value: (_plot, time) => (time === null ? '' : clock(time * 1000)) },
          ...this.#labels.map((label, i) => ({
            label,
            stroke: strokes[i],
            width: 1.5,
            points: { show: true, size: 3 },
          })),
        ],
      },
      this.#values as uPlot.AlignedData,
      this.element,
    );
    new ResizeObserver(() => this.#plot?.setSize({ width: width(), height: HEIGHT })).observe(this.element);
  }
}
