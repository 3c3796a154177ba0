import { expect, it } from 'vitest';
import { counter, type Family, gauge, keyedGauge, summary } from '../../../../src/base/metrics/families.ts';
import { Distribution } from '../../../../src/base/metrics/instruments.ts';
import { mntrValues } from '../../../../src/base/metrics/mntr.ts';
import { prometheusText } from '../../../../src/base/metrics/prometheus.ts';

const times = new Distribution();
times.add(20, 10);
const sizes = new Distribution('basic');
sizes.add(5);
const families = [
  gauge('znode_count', 14),
  counter('commit_count', 3),
  keyedGauge('quota', [['my-"app"\\\n', 2]]),
  summary('fsynctime', sizes),
  summary('readlatency', times),
  summary('updatelatency', new Distribution()),
];

it('writes every kind of metric in the text format of Prometheus', () => {
  expect(prometheusText(families)).toBe(`# HELP znode_count znode_count
# TYPE znode_count gauge
znode_count 14
# HELP commit_count commit_count
# TYPE commit_count counter
commit_count 3
# HELP quota quota
# TYPE quota gauge
quota{key="my-\\"app\\"\\\\\\n"} 2
# HELP fsynctime fsynctime
# TYPE fsynctime summary
fsynctime{quantile="0.5"} 5
fsynctime_count 1
fsynctime_sum 5
# HELP readlatency readlatency
# TYPE readlatency summary
readlatency{quantile="0.5"} 20
readlatency{quantile="0.9"} 20
readlatency{quantile="0.99"} 20
readlatency_count 10
readlatency_sum 200
# HELP updatelatency updatelatency
# TYPE updatelatency summary
updatelatency{quantile="0.5"} NaN
updatelatency{quantile="0.9"} NaN
updatelatency{quantile="0.99"} NaN
updatelatency_count 0
updatelatency_sum 0
`);
});

it('names them as mntr does, with letters, digits and _ only', () => {
  expect(Object.fromEntries(mntrValues(families))).toMatchObject({
    znode_count: 14,
    my__app____quota: 2,
    avg_fsynctime: 5,
    cnt_fsynctime: 1,
    sum_fsynctime: 5,
    p999_readlatency: 20,
    p50_updatelatency: 0,
  });
});

it('mntr combines the values of keys that get the same name', () => {
  const part = (key: string, ...values: number[]): [{ key: string }, Distribution] => {
    const distribution = new Distribution('basic');
    for (const value of values) distribution.add(value);
    return [{ key }, distribution];
  };
  const written: Family = { name: 'w', kind: 'summary', values: [part('a-b', 2, 4), part('a.b'), part('a_b', 9)] };
  expect([...mntrValues([written, keyedGauge('quota', Object.entries({ 'a-b': 1, a_b: 2 }))])]).toEqual([
    ['avg_a_b_w', 5],
    ['min_a_b_w', 2],
    ['max_a_b_w', 9],
    ['cnt_a_b_w', 3],
    ['sum_a_b_w', 15],
    ['a_b_quota', 3],
  ]);
});
