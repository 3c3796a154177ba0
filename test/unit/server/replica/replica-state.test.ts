import { expect, test } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { makeZxid, ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { resolveOptions } from '../../../../src/server/options/resolve.ts';
import { ReplicaState } from '../../../../src/server/replica/replica-state.ts';
import { configText, EnsembleConfig } from '../../../../src/zab/ensemble-config.ts';
import { LogEntry } from '../../../../src/zab/entry.ts';

const servers = [1, 2, 3].map((id) => ({ id, host: 'h', quorumPort: 10 + id, electionPort: 20 + id }));

/** A server that knows the members 1, 2 and 3, in version 1.0. */
function begin(): ReplicaState {
  const seam = new Proxy({}, { get: () => () => 0 }) as never;
  const options = resolveOptions({ id: 1, servers, transport: seam, storage: seam, clock: seam, random: seam });
  const host = {
    now: () => 0,
    time: () => 0,
    liveSessions: () => [],
    learners: () => new Map(),
    comparesTrees: () => false,
  };
  return new ReplicaState(options, new EnsembleConfig(1, servers, makeZxid(1, 0)), host);
}

const write = (counter: number, type: 5 | 16, text: string): LogEntry => {
  const zxid = makeZxid(1, counter);
  const header = { clientId: ZXID_NONE, cxid: 0, zxid, time: 7, type };
  const body = { type, path: '/zookeeper/config', data: octetsFromText(text), version: -1 };
  return new LogEntry(zxid, new Uint8Array(), { header, body, digest: null });
};

test('the znode shows what the ensemble has agreed on', () => {
  const state = begin();
  state.publishConfig();
  expect(state.configInTree).toBe(configText(servers, makeZxid(1, 0)));
});

test('the znode keeps a newer reconfiguration that might be committed, because the next election needs it', () => {
  const state = begin();
  const later = configText(servers.slice(1), makeZxid(1, 5));
  state.apply(write(5, Op.reconfig, later), () => false);
  state.publishConfig();
  expect(state.configInTree).toBe(later);
  expect(state.tree.getData('/zookeeper/config')?.stat.mtime).toBe(7);
});

test('members that a client has written there do not count', () => {
  const state = begin();
  state.apply(write(5, Op.setData, configText(servers.slice(1), makeZxid(9, 9))), () => false);
  expect(state.configInTree).toBe('');
  state.publishConfig();
  expect(state.configInTree).toBe(configText(servers, makeZxid(1, 0)));
});

test('an interrupted snapshot is dropped when the server serves without it', () => {
  const state = begin();
  state.beginSnapshot(makeZxid(1, 7));
  expect(state.snapshotHead({ sessions: [], acls: [] })).toBe(true);
  expect(state.snapshotNodes([])).toBe(true);
  expect(state.publishIncoming()).toBeNull();
  expect(state.snapshotNodes([])).toBe(false);
});

test('a rejected snapshot reports its cause', () => {
  const state = begin();
  state.beginSnapshot(makeZxid(1, 7));
  state.snapshotHead({ sessions: [], acls: [] });
  expect(state.endSnapshot()).toBe(false);
  expect(state.snapshotFault).toBe('the snapshot has no root');
});
