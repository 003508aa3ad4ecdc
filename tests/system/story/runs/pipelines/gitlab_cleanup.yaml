# SPDX-License-Identifier: MIT
# After the examples that introduced GitLab CI's "when": https://gitlab.com/gitlab-org/gitlab-foss/-/merge_requests/1606
tasks:
  build: docker run --name=app app:latest
  test: {after: build, run: "false"}
on_failure: docker rm -f -v app
finally: docker image prune -f
