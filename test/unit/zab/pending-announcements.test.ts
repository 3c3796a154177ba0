import { expect, test } from 'vitest';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { parseVoteExtension } from '../../../src/io/wire/extension.ts';
import { notification } from '../../../src/zab/election/notification.ts';
import { configText, EnsembleConfig } from '../../../src/zab/ensemble-config.ts';
import { PeerState } from '../../../src/zab/messages.ts';
import { z } from './fake.ts';

const members = (...ids) => ids.map((id) => ({ id, host: 'h', quorumPort: 10 + id, electionPort: 20 + id }));

/** A server that has logged the addition of a voter, without its commit. */
function server(id, version, added = 4) {
  const ensemble = new EnsembleConfig(id, members(1, 2, 3), version, true);
  ensemble.setLogged(configText(members(1, 2, 3, added), z(1, 9)));
  return { id, ensemble };
}

function send(from, to) {
  const context = { config: from, identity: {}, history: { lastLogged: z(1, 9) } };
  const vote = { leader: from.id, zxid: z(1, 9), peerEpoch: 1 };
  const { config, extension } = notification(context, to.id, PeerState.LOOKING, vote, 1);
  if (to.ensemble.compare(config) !== 'old') to.ensemble.adopt(config, true);
  else to.ensemble.noteAnnouncement(from.id, config, parseVoteExtension(JSON.stringify(extension)));
}

function exchange(first, second) {
  for (let round = 0; round < 2; round++) {
    send(first, second);
    send(second, first);
  }
}

test.each(['sends', 'receives'])('a server that lost its version in a restart, and %s first, learns it', (first) => {
  const survivor = server(1, z(1, 0));
  exchange(survivor, server(2, z(1, 0)));
  const restarted = server(2, ZXID_NONE);

  if (first === 'sends') exchange(restarted, survivor);
  else exchange(survivor, restarted);

  expect(restarted.ensemble.version).toEqual(z(1, 0));
});

test('a server that announces a pending membership learns a newer committed one', () => {
  const [ahead, behind] = [server(1, z(1, 0)), server(2, z(1, 0))];
  exchange(ahead, behind);
  ahead.ensemble.adopt(configText(members(1, 2, 3), z(1, 5)));

  exchange(behind, ahead);

  expect(behind.ensemble.version).toEqual(z(1, 5));
});

test('servers with the same version learn the voters that only the other has logged', () => {
  const [one, two] = [server(1, z(1, 0), 4), server(2, z(1, 0), 5)];

  exchange(one, two);

  expect([one.ensemble.mayLead(5), two.ensemble.mayLead(4)]).toEqual([true, true]);
});
