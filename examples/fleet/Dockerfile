# Build it in a directory that has service.ts, flags.ts, .dockerignore, and a package.json that depends on zab-ensemble.
FROM node:26-slim AS build
WORKDIR /app
COPY . .
# The banner lets CommonJS dependencies, such as the AWS SDK, require the modules of Node.js.
RUN npm install && npx --yes esbuild service.ts --bundle --platform=node --format=esm --target=node26 --outfile=service.mjs \
  --banner:js="const require = (await import('node:module')).createRequire(import.meta.url);"

FROM node:26-slim
# The image has no directory for backups, so that they fail if their volume is not mounted.
RUN install --directory --owner=node /data
USER 1000
COPY --from=build /app/service.mjs /app/service.mjs
ENV DATA_DIR=/data METRICS_PORT=7000
CMD ["node", "/app/service.mjs"]
