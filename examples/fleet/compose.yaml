# Use a copy of this directory with the package.json that the Dockerfile describes. Every command of Compose needs the
# secret, so store it once:
#   (umask 077 && echo "SECRET=$(openssl rand -hex 32)" >> .env)
# Then start the fleet, list its ports, and remove it. The volumes remain.
#   docker compose up --build --wait
#   docker compose ps
#   docker compose down
# After the first start, add ENSEMBLE_ID=ID to .env, with the ID from "an instance of ensemble ID" in the log. Empty
# instances then cannot found a second ensemble. Remove it to restore a backup.
x-instance: &instance
  build: .
  environment:
    DISCOVER: flags1,flags2,flags3,flags4,flags5
    SECRET: ${SECRET:?store a secret in .env, as the top of compose.yaml shows}
    ENSEMBLE_ID: ${ENSEMBLE_ID:-}
    BACKUP_DIR: /backups # in production, mount storage that outlives this machine
  depends_on:
    backups-owner: { condition: service_completed_successfully }
  ports:
    - "127.0.0.1::8080"
  restart: unless-stopped
  stop_grace_period: 40s # more than the 3 s for requests and the longest shutdown()
  mem_limit: 256m # the memory budget follows from it
  read_only: true
  cap_drop: [ALL]
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7000/readyz').then((r) => process.exit(r.ok ? 0 : 1))"]
    interval: 5s
    start_period: 60s # no instance is ready before all have started

# A service for each instance, because each needs a named volume of its own. The replicas of one service would share a
# named volume, and anonymous volumes are not mounted again after `down` and `up`. The log names a missing voter by its
# hostname, which would otherwise be a random id.
services:
  flags1: { <<: *instance, hostname: flags1, volumes: ["data1:/data", "backups:/backups"] }
  flags2: { <<: *instance, hostname: flags2, volumes: ["data2:/data", "backups:/backups"] }
  flags3: { <<: *instance, hostname: flags3, volumes: ["data3:/data", "backups:/backups"] }
  flags4: { <<: *instance, hostname: flags4, volumes: ["data4:/data", "backups:/backups"] }
  flags5: { <<: *instance, hostname: flags5, volumes: ["data5:/data", "backups:/backups"] }
  # A new volume belongs to root, because the image has no /backups. This service gives it to the user of the instances,
  # and exits. Remove it, and `depends_on` above, if you mount storage that user 1000 can write to.
  backups-owner:
    build: .
    user: root
    command: [chown, "1000:1000", /backups]
    volumes: ["backups:/backups"]
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    cap_add: [CHOWN]

volumes: { data1: {}, data2: {}, data3: {}, data4: {}, data5: {}, backups: {} }
