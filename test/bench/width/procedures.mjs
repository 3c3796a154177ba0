/* A replica's thread loads this module, so it is JavaScript. */

export const procedures = {
  add: (tx, path) => void tx.set(path, `${Number(tx.getData(path)?.text() ?? 0) + 1}`),
  write(tx, { path, count }) {
    for (let i = 0; i < count; i++) tx.set(`${path}/key-${i}`, 'x');
  },
  count: (tx, path) => ({ result: [...tx.walk(path)].length }),
  echo: (_tx, result) => ({ result }),
  refuse: (tx) => tx.refuse('SOLD_OUT'),
};
