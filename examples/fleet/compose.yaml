# SECRET=$(openssl rand -hex 32) docker compose up --build
# Checked: `docker compose config` accepts it. It has not been run.
x-instance: &instance
  build: .
  environment:
    DISCOVER: flags1,flags2,flags3,flags4,flags5
    SECRET: ${SECRET:?set SECRET to a long random string}
  ports:
    - "127.0.0.1::8080"
  restart: unless-stopped
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7000/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]
    interval: 5s

# A service for each instance, because each needs a named volume of its own. The replicas of one service would share a
# named volume, and anonymous volumes are not mounted again after `down` and `up`.
services:
  flags1: { <<: *instance, volumes: ["data1:/data"] }
  flags2: { <<: *instance, volumes: ["data2:/data"] }
  flags3: { <<: *instance, volumes: ["data3:/data"] }
  flags4: { <<: *instance, volumes: ["data4:/data"] }
  flags5: { <<: *instance, volumes: ["data5:/data"] }

volumes: { data1: {}, data2: {}, data3: {}, data4: {}, data5: {} }
