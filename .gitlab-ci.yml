# What every change is held to. It runs a command that anybody can run at home, and nothing else.
# `make test` starts containers and reaches them on 127.0.0.1, so its runner has the shell executor, the tag `docker`, and
# a user who may use Docker. It has Node.js 20 or newer with npm, Go 1.26 or newer, make, and python3 with venv.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH

default:
  tags: [docker]
  interruptible: true

test:
  script: make test
  timeout: 2h
  # One cluster for a machine: two pipelines take turns.
  resource_group: cluster
  artifacts:
    when: always
    paths: [.cache/test-reports, .cache/histories]

coverage:
  script: make coverage
  timeout: 90m
