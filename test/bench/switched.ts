import type { Change } from '../simulation/mutants/build.ts';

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
  end('base/metrics/instruments.ts', 'this.value += more;'),
  end('base/metrics/instruments.ts', 'this.count += times;'),
  end('base/metrics/instruments.ts', 'super.add(value, times);'),
  end('base/metrics/server-metrics.ts', 'if (path.length > 1) this.#reads'),
  end('base/metrics/server-metrics.ts', 'if (path.length > 1) this.#writes'),
  end('server/replica/replica-metrics.ts', 'if (!this.#isLive || entries.length === 0) return;'),
  end('server/replica/replica-metrics.ts', 'if (this.#isLive && entries.length > 0)'),
  end('server/replica/replica-metrics.ts', 'if (!this.#serving) return;\n    this.#wall'),
  end('server/replica/replica-metrics.ts', 'if (!this.#serving) return;\n    // Many are created'),
  end('server/replica/replica-metrics.ts', 'const count = this.#createdCount;'),
  end('server/replica/size-range.ts', 'this.count++;'),
  end('server/client-port/stats.ts', 'const ms = Math.max(0, Math.round(now - since));'),
  end('server/client-port/stats.ts', 'this.sent++;\n    const port = this.#port;'),
  end('server/client-port/stats.ts', 'this.received++;\n    this.#port.received++;'),
];
