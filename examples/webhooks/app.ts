import express, { type ErrorRequestHandler, type Express } from 'express';
import { register } from 'prom-client';
import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { openWebhooks, type Send } from './webhooks.ts';

const post: Send = async (url, { id, body }, signal) => {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'webhook-id': encodeURIComponent(id) },
    body,
    redirect: 'manual',
    signal,
  });
  await response.body?.cancel();
  return response.status;
};

const explain: ErrorRequestHandler = (error, _request, response, next) => {
  if (!(error instanceof ZabError)) return next(error);
  response.status(error.code === 'BAD_ARGUMENTS' ? 400 : 503).json({ code: error.code });
};

/** Starts the worker, and returns the routes. They trust their callers, who can make the service post to any URL. */
export async function createApp(node: EnsembleNode): Promise<Express> {
  const webhooks = await openWebhooks(node);
  void webhooks.deliver(post);
  return express()
    .use(express.text({ type: () => true }))
    .get('/readyz', (_, response) => {
      const { isReady, state } = node.readiness();
      response.status(isReady ? 200 : 503).send(state);
    })
    .get('/metrics', async (_, response) => {
      // The registry's text comes last, because nothing may follow the `# EOF` of OpenMetrics.
      response.type(register.contentType).send((await node.metricsText()) + (await register.metrics()));
    })
    .get('/tenants', async ({ query }, response) => {
      response.json(await webhooks.tenants(query.after?.toString()));
    })
    .put('/tenants/:tenant', async ({ params, body }, response) => {
      if (URL.canParse(body)) await webhooks.register(params.tenant, body);
      response.sendStatus(URL.canParse(body) ? 204 : 400);
    })
    .put('/tenants/:tenant/events/:id', async ({ params, body = '' }, response) => {
      response.sendStatus((await webhooks.publish(params.tenant, params.id, body)) ? 202 : 404);
    })
    .post('/tenants/:tenant/events/:id/resend', async ({ params }, response) => {
      response.sendStatus((await webhooks.resend(params.tenant, params.id)) ? 202 : 404);
    })
    .use(explain);
}
