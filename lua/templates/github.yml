# Gates your cluster with turncoat-suite.lua. Commit this file as .github/workflows/turncoat.yml; 'turncoat help ci' explains it.
name: turncoat
on:
  push:
  pull_request:
  schedule: # runs the nightly.lua beside the suite, if there is one, with a fresh seed
    - cron: "17 2 * * *"
permissions:
  contents: read
env:
  TURNCOAT_REPOSITORY: ""               # the git URL that you cloned turncoat from. Leave it empty if your repository has its sources
  TURNCOAT_REF: HEAD                    # the tag, branch or full commit id to fetch from there
  TURNCOAT_SOURCE: third_party/turncoat # where its sources are fetched to, or where you keep them as a submodule or a copy
  REPLICA_PACKAGES: ""                  # Debian packages that your replicas need, such as "python3"
  REPLICA_BUILD: ""                     # the command that builds them, such as "make node"
  REPLICA_PROGRAM: ""                   # their program, such as "build/node", to try timings and new findings on the base branch too
  UPLOAD: junit.xml                     # what to upload. "out" adds all runs, with their captures, logs and working attacks, for all who can read the job
jobs:
  turncoat:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          submodules: recursive

      - name: Fetch turncoat
        run: |
          if [ -n "$TURNCOAT_REPOSITORY" ]; then
            git init -q --bare .turncoat/git
            git --git-dir .turncoat/git fetch -q --depth 1 -- "$TURNCOAT_REPOSITORY" "$TURNCOAT_REF"
            git --git-dir .turncoat/git archive --prefix "$TURNCOAT_SOURCE/" FETCH_HEAD | tar -xf -
          fi
          test -d "$TURNCOAT_SOURCE/reports/ci" || { echo "expected TURNCOAT_REPOSITORY, or turncoat's sources in $TURNCOAT_SOURCE"; exit 64; }
      - id: package
        uses: actions/cache/restore@v5
        with:
          path: .turncoat/package
          key: turncoat-package-ubuntu-24.04-${{ hashFiles(format('{0}/**', env.TURNCOAT_SOURCE)) }}
      - name: Install turncoat
        run: |
          sudo apt-get update -q
          echo "$REPLICA_PACKAGES" | xargs sudo apt-get install -y -q --no-install-recommends
          bash "$TURNCOAT_SOURCE/reports/ci/install-package" .turncoat/package
      - uses: actions/cache/save@v5 # before the gate, which may fail
        if: steps.package.outputs.cache-hit != 'true'
        with:
          path: .turncoat/package
          key: ${{ steps.package.outputs.cache-primary-key }}

      - name: Allow user namespaces # each replica gets a network of its own; AppArmor forbids that on Ubuntu 24.04
        run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0

      - id: corpus # the lists of faults from which the night's hunt goes on
        uses: actions/cache/restore@v5
        if: github.event_name == 'schedule'
        with:
          path: .turncoat/corpus
          key: turncoat-corpus-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: turncoat-corpus-
      - name: Gate
        env:
          BASE_BRANCH: ${{ github.base_ref || github.event.repository.default_branch }}
        run: |-
          bash "$TURNCOAT_SOURCE/reports/ci/run-gate" turncoat-suite.lua --junit junit.xml
      - uses: actions/cache/save@v5 # also after a gate that failed
        if: always() && steps.corpus.outcome == 'success' && hashFiles('.turncoat/corpus/*') != ''
        with:
          path: .turncoat/corpus
          key: ${{ steps.corpus.outputs.cache-primary-key }}

      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: turncoat
          path: |
            junit.xml
            ${{ env.UPLOAD }}
            !out/*/latest/**
