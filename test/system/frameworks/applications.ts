/* What a reader adds to the files of the guide, by path. Each application has the route `/start/KIND` of work.mjs. */

/** The plugin is not awaited, so Fastify loads it after the code that follows. */
export const FASTIFY_PLUGINS = `
import plugin from 'fastify-plugin';
import { answer, closeDatabase } from './work.mjs';

app.register(plugin(async (app) => void app.addHook('onClose', async () => closeDatabase())));
app.post('/start/:kind', ({ params }) => answer(node, params.kind));
`;

export const NEST_FILES: Readonly<Record<string, string>> = {
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      module: 'nodenext',
      strict: true,
      allowJs: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      skipLibCheck: true,
      types: ['node'],
      rootDir: '.',
      outDir: 'dist',
    },
    include: ['src'],
  }),
  // The first of these hooks closes the database, in whichever module it is.
  'src/app.module.ts': `
    import { Controller, Global, Inject, Module, Param, Post } from '@nestjs/common';
    import type { EnsembleNode } from 'zab-ensemble';
    import { answer, closeDatabase } from '../work.mjs';
    import { ENSEMBLE } from './ensemble.module.js';

    class Database {
      onModuleDestroy = closeDatabase;
      beforeApplicationShutdown = closeDatabase;
      onApplicationShutdown = closeDatabase;
    }

    @Module({ providers: [Database] })
    class DatabaseModule {}

    @Global()
    @Module({ providers: [Database] })
    class GlobalDatabaseModule {}

    @Controller()
    class WorkController {
      constructor(@Inject(ENSEMBLE) private readonly node: EnsembleNode) {}

      @Post('start/:kind')
      work(@Param('kind') kind: string) {
        return answer(this.node, kind);
      }
    }

    @Module({ imports: [DatabaseModule, GlobalDatabaseModule], providers: [Database], controllers: [WorkController] })
    export class AppModule {}`,
};

export const NEXT_FILES: Readonly<Record<string, string>> = {
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;',
  'app/page.js': `
    import { Suspense } from 'react';
    import { ensemble } from '../lib/ensemble.js';

    const Banner = async () => <p>{(await ensemble()).tree.getData('/banner')?.text() ?? 'no banner'}</p>;
    export default () => <Suspense><Banner /></Suspense>;`,
  'app/banner/route.js': `
    import { ensemble } from '../../lib/ensemble.js';

    export const GET = async () => new Response((await ensemble()).tree.getData('/banner')?.text() ?? 'no banner');
    export async function POST(request) {
      await (await ensemble()).session.set('/banner', await request.text());
      return new Response();
    }`,
  'app/start/[kind]/route.js': `
    import { ensemble } from '../../../lib/ensemble.js';
    import { answer } from '../../../work.mjs';

    export const POST = async (_, { params }) => new Response(await answer(await ensemble(), (await params).kind));`,
};
