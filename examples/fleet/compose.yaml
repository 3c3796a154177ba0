# SECRET=$(openssl rand -hex 32) docker compose up --build
# Checked: `docker compose config` accepts it. It has not been run.
services:
  flags:
    build: .
    deploy:
      replicas: 5
    environment:
      DISCOVER: flags # the name of a service resolves to all its running containers
      SECRET: ${SECRET:?set SECRET to a long random string}
    ports:
      - "127.0.0.1::8080"
    volumes:
      - /data # an anonymous volume: one for each container
    restart: unless-stopped
    healthcheck:
      test: [CMD, node, -e, "fetch('http://127.0.0.1:8080/health').then((r) => process.exit(r.ok ? 0 : 1))"]
      interval: 5s
