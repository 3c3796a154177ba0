import type { Metrics } from '../page-views.ts';
import { Chart } from './charts.ts';
import { h } from './dom.ts';

/** The metrics of the server `id` at a time in ms. */
interface Sample {
  readonly id: number;
  readonly time: number;
  readonly metrics: Metrics;
}

/** The charts of the overview. Those of the client port appear once it has answered a request. */
export class OverviewCharts {
  readonly #writes = new Chart('Writes per second', ['transactions'], 'All transactions of the ensemble');
  readonly #commits = new Chart(
    'Commit latency over 5 to 10 min, ms',
    ['median', 'p99'],
    "From proposal (leader's clock) to commit here",
  );
  readonly #disk = new Chart('Average log fsync time, ms', ['fsync'], "This server's disk");
  readonly #requests = new Chart('Network requests per second', ['writes', 'reads'], "This server's client port");
  readonly #latency = new Chart(
    'Network write latency over 5 to 10 min, ms',
    ['median', 'p99'],
    "This server's client port",
  );
  readonly element = h('div', { class: 'grid' }, this.#writes.element, this.#commits.element, this.#disk.element);
  #before: Sample | undefined;

  add(now: Sample): void {
    const { id, time, metrics } = now;
    // Behind a load balancer, the previous counters can be those of another server.
    const before = this.#before?.id === id ? this.#before : undefined;
    this.#before = now;
    const grown = (name: string): number | null => increase(before?.metrics[name], metrics[name]);
    const rate = (name: string): number | null => ratio(grown(name), (time - (before?.time ?? time)) / 1000);
    // Without writes there is no latency, which is different from a latency of 0.
    const quantiles = (name: string, counter: string): (number | null)[] =>
      grown(counter) ? [metrics[`p50_${name}`], metrics[`p99_${name}`]] : [null, null];
    this.#writes.add(time, [rate('committed')]);
    this.#commits.add(time, quantiles('commit_latency', 'committed'));
    this.#disk.add(time, [ratio(grown('sum_fsynctime'), grown('cnt_fsynctime'))]);
    if (this.#requests.element.parentElement === null) {
      if (!metrics.cnt_updatelatency && !metrics.cnt_readlatency) return;
      this.element.append(this.#requests.element, this.#latency.element);
    }
    this.#requests.add(time, [rate('cnt_updatelatency'), rate('cnt_readlatency')]);
    this.#latency.add(time, quantiles('updatelatency', 'cnt_updatelatency'));
  }
}

/** Null if the counter was reset in between. */
const increase = (before: number | null | undefined, now: number | null | undefined): number | null =>
  before == null || now == null || now < before ? null : now - before;

const ratio = (amount: number | null, divisor: number | null): number | null =>
  amount === null || divisor === null || divisor <= 0 ? null : amount / divisor;
