import { describe, expect, it, onTestFinished } from 'vitest';
import { type Acl, OPEN_ACL, Perms } from 'zab-ensemble';
import { mirrorTree, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const HIDDEN: readonly Acl[] = [{ scheme: 'world', id: 'anyone', perms: Perms.ALL & ~Perms.READ }];

const noAuth = (path: string): unknown => expect.objectContaining({ code: 'NO_AUTH', path });

async function started(place: string) {
  const sim = createSimulation({ seed: 1, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const client = sim.client('reader');
  const [writer, reader] = [
    await sim.openSession(1),
    await (place === 'in process' ? sim.openSession(1) : client.connect()),
  ];
  return { sim, client, writer, reader };
}

/** A mirror of `/r`, in which `/r/in/secret` may not be read. */
async function mirrored(place: string) {
  const { sim, client, writer, reader } = await started(place);
  for (const path of ['/r/in/secret/below', '/r/in/open', '/r/out']) await sim.run(writer.createPath(path));
  await sim.run(writer.setAcl('/r/in/secret', HIDDEN));
  const mirror = mirrorTree(reader, '/r');
  const events: string[] = [];
  mirror.on('unreadable', () => {}).on('change', ({ type, path }) => events.push(`${type} ${path}`));
  await sim.run(mirror.ready());
  const written = (write: Promise<unknown>): Promise<void> =>
    sim.run(write.then(() => mirror.reached(writer.lastZxid)));
  return { sim, client, writer, mirror, events, written };
}

describe.each(['in process', 'over the wire'])('%s', (place) => {
  it('a mirror throws for each read that depends on a znode that it may not read', async () => {
    const { mirror } = await mirrored(place);
    for (const path of ['/r/in/secret', '/r/in/secret/below', '/r/in/secret/nothing/here'])
      for (const name of ['exists', 'getData', 'getChildren', 'getAllChildrenNumber', 'walk'] as const)
        expect(() => mirror[name](path), `${name} ${path}`).toThrow(noAuth('/r/in/secret'));
    expect(() => mirror.getAllChildrenNumber('/r')).toThrow(noAuth('/r/in/secret'));
    const walked: string[] = [];
    expect(() => {
      for (const [path] of mirror.walk('/r')) walked.push(path);
    }).toThrow(noAuth('/r/in/secret'));
    expect(walked.sort()).toEqual(['/r', '/r/in', '/r/in/open', '/r/out']);
    expect(mirror.getChildren('/r/in')?.sort()).toEqual(['open', 'secret']);
    expect([mirror.exists('/r/in/secrets'), mirror.getAllChildrenNumber('/r/out')]).toEqual([undefined, 0]);
    expect([[...mirror.walk('/r/out')].length, mirror.nodeCount, mirror.isCurrent]).toEqual([1, 4, true]);
  });

  it('a mirror shows a znode that has become readable, with its descendants', async () => {
    const { writer, mirror, events, written } = await mirrored(place);
    await written(writer.setAcl('/r/in/secret', OPEN_ACL).then(() => writer.setData('/r/in/secret', 'known')));
    expect(events).toEqual(['created /r/in/secret', 'created /r/in/secret/below']);
    expect([mirror.getChildren('/r/in')?.length, mirror.getAllChildrenNumber('/r')]).toEqual([2, 5]);
  });

  it('a mirror does not report a znode that has become forbidden as deleted', async () => {
    const { writer, mirror, events, written } = await mirrored(place);
    await written(writer.setAcl('/r/in', HIDDEN).then(() => writer.create('/r/in/new')));
    expect(events).toEqual([]);
    expect(() => mirror.exists('/r/in/open')).toThrow(noAuth('/r/in'));
    expect(() => mirror.exists('/r/in/secret')).toThrow(noAuth('/r/in'));
  });

  it('a mirror forgets a forbidden znode with its parent', async () => {
    const { writer, mirror, events, written } = await mirrored(place);
    const paths = ['/r/in/secret/below', '/r/in/secret', '/r/in/open', '/r/in'];
    await written(writer.multi(paths.map((path) => ({ type: 'delete', path }))));
    expect(events.sort()).toEqual(['deleted /r/in', 'deleted /r/in/open', 'deleted /r/in/secret']);
    expect([mirror.exists('/r/in/secret'), mirror.getAllChildrenNumber('/r')]).toEqual([undefined, 1]);
  });

  it('a map throws while it may not read its own znode', async () => {
    const { sim, writer, reader } = await started(place);
    await sim.run(writer.createPath('/bans/ada', 'spam'));
    const map = await sim.run(SharedMap.open(reader, '/bans', { codec: text }));
    await sim.run(writer.setAcl('/bans', HIDDEN).then(() => writer.create('/bans/bob', 'spam')));
    await sim.run(map.sync());
    for (const read of [() => map.has('ada'), () => map.size]) expect(read).toThrow(noAuth('/bans'));
    await sim.run(writer.setAcl('/bans', OPEN_ACL).then(() => writer.create('/bans/cy', 'spam')));
    await sim.run(map.sync());
    expect([...map.keys()].sort()).toEqual(['ada', 'bob', 'cy']);
  });
});

it('a mirror learns after a disconnection that a forbidden znode is gone', async () => {
  const { sim, client, writer, mirror, events } = await mirrored('over the wire');
  sim.isolate(client.id);
  await sim.run(writer.delete('/r/in/secret/below').then(() => writer.delete('/r/in/secret')));
  await sim.until(() => !mirror.isCurrent);
  sim.heal();
  await sim.run(mirror.ready());
  expect([events, mirror.exists('/r/in/secret')]).toEqual([['deleted /r/in/secret'], undefined]);
});

it.each(['/', '/r'])('a mirror whose root %s may not be read does not read as empty', async (root) => {
  const { sim, writer, reader } = await started('over the wire');
  await sim.run(writer.create('/r').then(() => writer.setAcl(root, HIDDEN)));
  const mirror = mirrorTree(reader, root).on('unreadable', () => {});
  await sim.until(() => mirror.isCurrent);
  for (const path of [root, '/r/a']) expect(() => mirror.exists(path)).toThrow(noAuth(root));
});
