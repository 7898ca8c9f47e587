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
  SHARDS: "1"                           # machines that share the gate. Several upload their ledgers, with the working attack of each finding, for a day
jobs:
  plan:
    runs-on: ubuntu-24.04
    outputs:
      shards: ${{ steps.plan.outputs.shards }}
      time: ${{ steps.plan.outputs.time }}
    steps:
      - id: plan
        run: printf 'shards=[%s]\ntime=%s\n' "$(seq -s , "$SHARDS")" "$(date -u +%FT%TZ)" >>"$GITHUB_OUTPUT"

  turncoat:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.plan.outputs.shards) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - &checkout
        uses: actions/checkout@v5
        with:
          submodules: recursive

      - &fetch
        name: Fetch turncoat
        run: |
          if [ -n "$TURNCOAT_REPOSITORY" ]; then
            git init -q --bare .turncoat/git
            git --git-dir .turncoat/git fetch -q --depth 1 -- "$TURNCOAT_REPOSITORY" "$TURNCOAT_REF"
            git --git-dir .turncoat/git archive --prefix "$TURNCOAT_SOURCE/" FETCH_HEAD | tar -xf -
          fi
          test -d "$TURNCOAT_SOURCE/reports/ci" || { echo "expected TURNCOAT_REPOSITORY, or turncoat's sources in $TURNCOAT_SOURCE"; exit 64; }
      - &package
        id: package
        uses: actions/cache/restore@v5
        with:
          path: .turncoat/package
          key: turncoat-package-ubuntu-24.04-${{ hashFiles(format('{0}/**', env.TURNCOAT_SOURCE)) }}
      - &install
        name: Install turncoat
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
          key: turncoat-corpus-${{ matrix.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: turncoat-corpus-${{ matrix.shard }}-
      - name: Gate
        env:
          BASE_BRANCH: ${{ github.base_ref || github.event.repository.default_branch }}
          CI_NODE_INDEX: ${{ matrix.shard }}
          CI_NODE_TOTAL: ${{ env.SHARDS }}
          CI_PIPELINE_CREATED_AT: ${{ needs.plan.outputs.time }}
        run: |-
          bash "$TURNCOAT_SOURCE/reports/ci/run-gate" turncoat-suite.lua --junit junit.xml
      - uses: actions/cache/save@v5 # also after a gate that failed
        if: always() && steps.corpus.outcome == 'success' && hashFiles('.turncoat/corpus/*') != ''
        with:
          path: .turncoat/corpus
          key: ${{ steps.corpus.outputs.cache-primary-key }}

      - uses: actions/upload-artifact@v7
        if: always() && env.SHARDS == '1'
        with: &upload
          name: turncoat
          overwrite: true
          path: |
            junit.xml
            ${{ env.UPLOAD }}
            !out/*/latest*/**
      - uses: actions/upload-artifact@v7
        if: always() && env.SHARDS != '1'
        with:
          name: turncoat-shard-${{ matrix.shard }}
          overwrite: true
          retention-days: 1
          path: |
            junit.xml
            out/gate-*/2*/tests.jsonl
            ${{ env.UPLOAD }}
            !out/*/latest*/**

  verdict: # merges the shards; it is inconclusive if one is lost
    needs: [plan, turncoat]
    if: ${{ !cancelled() && needs.plan.outputs.shards != '[1]' }}
    runs-on: ubuntu-24.04
    steps:
      - *checkout
      - *fetch
      - *package
      - *install
      - uses: actions/download-artifact@v7
        with:
          pattern: turncoat-shard-*
          path: .turncoat/shards
      - name: Merge
        run: |
          mkdir -p out
          find .turncoat/shards -maxdepth 2 -name out -exec cp -a {}/. out \;
          turncoat report out/gate-*/2* --junit junit.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with: *upload
