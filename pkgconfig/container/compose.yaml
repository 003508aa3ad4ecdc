# SPDX-License-Identifier: MIT
# A scheduler and two workers. In this directory, run:
#   (umask 077; echo "DTSS_TOKEN=$(head -c 32 /dev/urandom | base64)" >.env)
#   docker compose up --detach --wait
name: dtss

x-common: &common
  pull_policy: never # The image is built here. One with the same name in a registry is not ours.
  restart: unless-stopped
  environment:
    DTSS_TOKEN: ${DTSS_TOKEN:?set it in .env to 16 or more random characters}
    DTSS_URL: http://scheduler:8080

x-worker: &worker
  <<: *common
  image: ${DTSS_WORKER_IMAGE:-dtss}
  # The agent is root so that its tasks can have another user, who cannot read the token.
  user: root
  command: [dtss-agent, --user, task]
  # Tasks get 10 seconds to finish and 10 more after SIGTERM, and then the agent returns them to the scheduler.
  stop_grace_period: 60s
  depends_on: # This also stops the workers before the scheduler.
    scheduler: {condition: service_healthy}

services:
  scheduler:
    <<: *common
    image: dtss
    build:
      context: ../..
      dockerfile: pkgconfig/container/Containerfile
    # This file of the image sets long_job_ms = 60000, so that long tasks outlive a network outage; see dtssd.conf(5).
    command: [dtssd, --config, /etc/dtss/package.conf]
    hostname: scheduler
    ports: ["127.0.0.1:${DTSS_PORT:-8080}:8080"]
    volumes: ["scheduler:/var/lib/dtss"]
    stop_grace_period: 20s
    healthcheck:
      test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:8080/readyz"]
      interval: 5s
      start_period: 60s
  # Each worker needs its own host name, which is its name in the scheduler, and its own volume for its journal.
  worker1:
    <<: *worker
    hostname: worker1
    volumes: ["worker1:/var/lib/dtss"]
  worker2:
    <<: *worker
    hostname: worker2
    volumes: ["worker2:/var/lib/dtss"]

volumes:
  scheduler:
  worker1:
  worker2:
