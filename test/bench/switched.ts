import type { Change } from '../mutants/build.ts';

/* A switch for what the library does to count and to measure, put into a build of it. */

/**
 * A global variable by its bare name, which takes no time to look at; as a field of `globalThis` it would take more
 * than a counter.
 */
const OFF = 'isUnmeasured';

/** The function ends where `find` stands, if measuring is off. */
const end = (file: string, find: string): Change => ({
  file: `src/${file}`,
  find,
  replace: `if (${OFF}) return;\n${find}`,
});

export const SWITCHED: readonly Change[] = [
  end('metrics/instruments.ts', 'this.value += more;'),
  end('metrics/instruments.ts', 'this.count += times;'),
  end('metrics/instruments.ts', 'super.add(value, times);'),
  end('metrics/server-metrics.ts', 'if (path.length > 1) this.#reads'),
  end('metrics/server-metrics.ts', 'if (path.length > 1) this.#writes'),
  end('replica/replica-metrics.ts', 'if (!this.#isLive || entries.length === 0) return;'),
  end('replica/replica-metrics.ts', 'if (this.#isLive && entries.length > 0)'),
  end('replica/replica-metrics.ts', 'if (!this.#serving) return;\n    this.#wall'),
  end('replica/replica-metrics.ts', 'if (!this.#serving) return;\n    // Many are created'),
  end('replica/replica-metrics.ts', 'const count = this.#createdCount;'),
  end('replica/size-range.ts', 'this.count++;'),
  end('client-port/stats.ts', 'const ms = Math.max(0, Math.round(now - since));'),
  end('client-port/stats.ts', 'this.sent++;\n    const port = this.#port;'),
  end('client-port/stats.ts', 'this.received++;\n    this.#port.received++;'),
];
