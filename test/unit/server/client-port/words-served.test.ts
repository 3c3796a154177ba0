import { afterEach, expect, it } from 'vitest';
import { parseWord } from '../../../../src/server/client-port/four-letter.ts';
import { eventually } from '../../../support/waiting.ts';
import { ask, linesOf } from './ask.ts';
import { answersOf, expectedMetricNames, metricNames } from './four-letter-vectors.ts';
import { PortRig } from './rig.ts';

/* Which four-letter words are answered, and when. */

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';

let rig: PortRig;
afterEach(() => rig.end());

it('words that are not on the whitelist', async () => {
  rig = await PortRig.start({ voters: 1, tickTime: 100, standalone: true, fourLetterWords: ['ruok', 'envi'] });
  const port = rig.port(1);
  expect(await ask(port, 'ruok')).toBe('imok');
  expect(await ask(port, 'srvr')).toContain('\nMode: standalone\n');
  for (const text of ['stat', 'mntr', 'isro', 'crst', 'dirs']) {
    expect(parseWord(new TextEncoder().encode(text))).toBe(text);
    expect(await ask(port, text)).toBe(`${text} is not executed because it is not in the whitelist.\n`);
  }
  // Nobody has said anything of the host.
  expect(await ask(port, 'envi')).toMatch(/^Environment:\nzookeeper.version=.*\n$/);
});

it('a standalone server with in-memory storage and no disk usage', async () => {
  rig = await PortRig.start({ voters: 1, tickTime: 100, standalone: true, fourLetterWords: ['*'] });
  const port = rig.port(1);
  expect(await ask(port, 'conf')).toMatch(
    /^clientPort=\d+\nsecureClientPort=-1\ntickTime=100\n(\w+=-?\d+\n)+serverId=1\n$/,
  );
  expect(await ask(port, 'dirs')).toBe('datadir_size: 0\nlogdir_size: 0\n');
  expect(await ask(port, 'hash')).toBe('');
  expect(metricNames(await ask(port, 'mntr'))).toEqual(expectedMetricNames(answersOf('standalone').get('mntr')!));
});

it("lresp advances with each response, and uptime counts from the server's start", async () => {
  const before = performance.now();
  rig = await PortRig.start({ voters: 1, tickTime: 100, fourLetterWords: ['*'] });
  const port = rig.port(1);
  const client = await rig.client(1);
  const number = async (text: string, pattern: RegExp) => Number(pattern.exec(await ask(port, text))?.[1]);
  const answeredAt = async (): Promise<number> => {
    await client.call({ op: 2, path: '/none', version: -1 });
    return number('cons', /,lresp=(\d+)/);
  };
  const first = await answeredAt();
  expect(first).toBeGreaterThanOrEqual(Math.floor(before));
  await eventually('a later answer', async () => (await answeredAt()) > first);
  expect(await number('mntr', /^zk_uptime\t(\d+)$/m)).toBeLessThanOrEqual(performance.now() - before);
});

it('a removed server reports the ports that it had as a member, and the leader drops its series', async () => {
  rig = await PortRig.start({
    voters: 2,
    tickTime: 100,
    reconfigEnabled: true,
    skipAcl: true,
    fourLetterWords: ['conf', 'mntr'],
  });
  const [one] = rig.servers;
  const node = rig.node(2);
  await node.reconfigure({ add: [{ ...one, quorumPort: 2900, electionPort: 3900 }] });
  await node.reconfigure({ remove: [1] });
  await eventually('server 1 knows that', () => rig.node(1).members.servers.length === 1);
  const conf = linesOf(await ask(rig.port(1), 'conf'), '=');
  expect([conf.get('quorumPort'), conf.get('electionPort')]).toEqual(['2900', '3900']);
  await rig.stop(1);
  await eventually('its series are dropped', async () =>
    /^(?!.*_1_learner_handler).*zk_learners\t0/s.test(await ask(rig.port(2), 'mntr')),
  );
});

it('a server without a quorum', async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 100, syncLimit: 5, fourLetterWords: ['*'] });
  await rig.kill(2);
  await rig.kill(3);
  const port = rig.port(1);
  await eventually('the server has noticed', async () => (await ask(port, 'srvr')) === NOT_SERVING);
  for (const [text, answer] of answersOf('looking')) {
    // What stands in it is the host's; and there is no trace mask.
    if (!['envi', 'gtmk', 'stmk'].includes(text)) expect(await ask(port, text), text).toBe(answer);
  }
  expect(await ask(port, 'envi')).toContain('zookeeper.version=3.8.0');
});

it('isro and srvr report read-only mode', async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 100, syncLimit: 5, readOnlyMode: true });
  const port = rig.port(1);
  expect(await ask(port, 'isro')).toBe('rw');
  await rig.kill(2);
  await rig.kill(3);
  await eventually('the server only reads', async () => (await ask(port, 'isro')) === 'ro');
  expect(await ask(port, 'srvr')).toMatch(
    /^Zookeeper version: .*\nREAD-ONLY mode; serving only read-only clients\nLatency[\s\S]*\nMode: read-only\n/,
  );
  await rig.start(2);
  await eventually('there is a quorum', async () => (await ask(port, 'isro')) === 'rw');
});
