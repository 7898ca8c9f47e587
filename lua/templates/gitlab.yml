# Gates your cluster with turncoat-suite.lua. Commit this file as .gitlab-ci.yml, or include it there; 'turncoat help ci' explains it.
# Each replica gets a network of its own, so the container must be privileged. The hosted runners of GitLab.com are; a runner
# of yours needs privileged = true and volumes = ["/certs/client"] under [runners.docker].
# If your cluster uses no images, you can delete `services`, `before_script` and the variables for Docker.
# A scheduled pipeline runs the nightly.lua beside the suite, if there is one, with a fresh seed.
.turncoat: &turncoat
  image: debian:13
  variables:
    TURNCOAT_REPOSITORY: ""               # the git URL that you cloned turncoat from. Leave it empty if your repository has its sources
    TURNCOAT_REF: HEAD                    # the tag, branch or full commit id to fetch from there
    TURNCOAT_SOURCE: third_party/turncoat # where its sources are fetched to, or where you keep them as a submodule or a copy
    REPLICA_PACKAGES: ""                  # Debian packages that your replicas need, such as "python3"
    REPLICA_BUILD: ""                     # the command that builds them, such as "make node"
    REPLICA_PROGRAM: ""                   # their program, such as "build/node", to try timings and new findings on the base branch too
    UPLOAD: junit.xml                     # what to upload. "out" adds all runs, with their captures, logs and working attacks, for all who can read the job
    GIT_SUBMODULE_STRATEGY: recursive
    DEBIAN_FRONTEND: noninteractive
    DOCKER_HOST: tcp://docker:2376
    DOCKER_TLS_CERTDIR: /certs
    DOCKER_TLS_VERIFY: "1"
    DOCKER_CERT_PATH: /certs/client

.turncoat-install: &turncoat-install
  - apt-get update -q
  - echo "$REPLICA_PACKAGES ${TURNCOAT_REPOSITORY:+git ca-certificates}" | xargs apt-get install -y -q --no-install-recommends ${REPLICA_PROGRAM:+git ca-certificates}
  - |
    if [ -n "$TURNCOAT_REPOSITORY" ]; then
      git init -q --bare .turncoat/git
      git --git-dir .turncoat/git fetch -q --depth 1 -- "$TURNCOAT_REPOSITORY" "$TURNCOAT_REF"
      git --git-dir .turncoat/git archive --prefix "$TURNCOAT_SOURCE/" FETCH_HEAD | tar -xf -
    fi
    test -d "$TURNCOAT_SOURCE/reports/ci" || { echo "expected TURNCOAT_REPOSITORY, or turncoat's sources in $TURNCOAT_SOURCE"; exit 64; }
  - bash "$TURNCOAT_SOURCE/reports/ci/install-package" .turncoat/package

turncoat:
  <<: *turncoat
  parallel: 1 # the number of shards, which are machines that share the gate
  services: ["docker:28-dind"]
  timeout: 90m
  cache:
    - &turncoat-package
      key: turncoat
      paths: [.turncoat/package]
      when: always
    - key: turncoat-corpus-$CI_PIPELINE_SOURCE-$CI_NODE_INDEX # so that a commit's job neither reads nor replaces the corpus of the nights
      paths: [.turncoat/corpus]
      when: always
  before_script:
    - apt-get update -q
    - apt-get install -y -q --no-install-recommends ca-certificates docker-buildx docker-cli docker-compose
    - docker info # ends the job if the engine cannot be reached
  script:
    - *turncoat-install
    - export BASE_BRANCH="${CI_MERGE_REQUEST_TARGET_BRANCH_NAME:-$CI_DEFAULT_BRANCH}"
    - |-
      bash "$TURNCOAT_SOURCE/reports/ci/run-gate" turncoat-suite.lua --junit junit.xml
  artifacts:
    when: always
    access: none # only the next job gets the ledger, which has the working attack of each finding
    expire_in: 1 day
    paths: ["out/gate-*/2*/tests.jsonl", $UPLOAD]

turncoat-verdict: # merges the shards; it is inconclusive if one is lost
  <<: *turncoat
  needs: [turncoat]
  when: always
  cache: [*turncoat-package]
  script:
    - *turncoat-install
    - turncoat report out/gate-*/2* --junit junit.xml
  artifacts:
    when: always
    paths: [junit.xml, $UPLOAD]
    reports:
      junit: junit.xml
