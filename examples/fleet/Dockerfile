# Build it in a directory that has service.ts, flags.ts, .dockerignore, and a package.json that has "type": "module" and
# depends on zab-ensemble.
FROM node:26-slim AS build
WORKDIR /app
COPY . .
RUN npm install --omit=dev

FROM node:26-slim
# The image has no directory for backups, so that they fail if their volume is not mounted.
RUN install --directory --owner=node /data
USER 1000
COPY --from=build /app/node_modules /app/node_modules
COPY --chown=node package.json *.ts /app/
ENV DATA_DIR=/data METRICS_PORT=7000
CMD ["node", "/app/service.ts"]
