import type { Mutant } from './mutant.ts';

const quorum = 'src/io/transport/tcp-quorum.ts';

/** Faults in what carries the messages. */
export const transportMutants: readonly Mutant[] = [
  {
    name: 'a packet in two pieces is lost',
    why: 'TCP can split a stream anywhere',
    file: 'src/io/wire/quorum.ts',
    find: 'if (used < end) this.#hold(buf, used, end);',
    replace: 'if (used === 0) this.#hold(buf, used, end);',
    seeds: 10,
  },
  {
    name: 'the data after a split packet is lost',
    why: 'TCP can split a stream anywhere',
    file: 'src/io/wire/quorum.ts',
    find: 'this.#heldEnd = end - used;',
    replace: 'this.#heldEnd = used > 0 ? 0 : end;',
    seeds: 10,
  },
  {
    name: 'messages queued before the connection is established are lost',
    why: 'messages sent on a link that is still connecting leave once it is established',
    file: quorum,
    find: `    this.#connected = true;
    this.#flush();`,
    replace: '    this.#connected = true;',
    seeds: 10,
  },
];
