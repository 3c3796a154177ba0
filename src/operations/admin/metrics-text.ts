import { prometheusText } from '../../base/metrics/prometheus.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { Caller } from './caller.ts';
import { RecipeMetrics } from './recipes/metrics.ts';

/** What one reader of the metrics may see, and asks for. */
interface Scrape {
  readonly caller: Pick<Caller, 'canSee' | 'visibleMetrics'>;
  readonly processMetrics: boolean;
  wants(family: string): boolean;
}

/** The application sees every name, as it does in `node.tree`. Its own Prometheus client has the families `process_*`. */
const BY_APPLICATION: Scrape = {
  caller: {
    canSee: () => true,
    *visibleMetrics(families) {
      yield* families;
    },
  },
  processMetrics: true,
  wants: (family) => !family.startsWith('process_'),
};

/** Returns the function that writes one node's metrics, for `/metrics` or by default for `node.metricsText()`. */
export function metricsWriter(): (host: ServiceHost, scrape?: Scrape) => Promise<string> {
  const recipes = new RecipeMetrics();
  return async (host, { caller, processMetrics, wants } = BY_APPLICATION) => {
    const { report } = host;
    const ofRecipes = await recipes.families(host, caller);
    const ofProcess = processMetrics ? report.processFamilies() : [];
    const all = [...caller.visibleMetrics(report.families()), ...ofRecipes, ...ofProcess];
    return prometheusText(all.filter(({ name }) => wants(name)));
  };
}
