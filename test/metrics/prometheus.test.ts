import { expect, it } from 'vitest';
import { counter, gauge, keyedGauge, summary } from '../../src/metrics/families.ts';
import { Distribution, Summary } from '../../src/metrics/instruments.ts';
import { mntrValues } from '../../src/metrics/mntr.ts';
import { prometheusText } from '../../src/metrics/prometheus.ts';

const times = new Distribution();
times.add(20, 10);
const sizes = new Summary();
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
