name: my-${COLON}
services:
  files:
    image: node
    profiles: ["on"]
    env_file: [.env, node.env, { path: raw.env, format: raw }, { path: absent.env, required: false }]
    environment: [BOTH=wins, EXPORTED, UNSET, EQUALS=a=b]
  forms:
    image: node:${TAG:-1}
    environment:
      DEFAULTS: ${EMPTY:-a} ${EMPTY-b} ${MISSING-c} ${MISSING:-${EMPTY:-$COLON}}
      REPLACED: ${EMPTY:+a} ${EMPTY+b} ${MISSING+c} ${COLON:+$COLON}
      REQUIRED: ${EMPTY?no} ${COLON:?no}
      DOLLARS: $$PLAIN $${PLAIN} $ $1 $(date) 5$
      BRACES: '${MISSING:-{"a":1}} {b}'
      PROJECT: $COMPOSE_PROJECT_NAME
  scalars:
    image: node
    environment: { A: 0x10, B: 010, C: 1.50, D: 1e3, E: 1_000, F: True, G: yes, H: ~, I: "010", J: 1.2.3, K: -5, L: 08, M: !!str 1.0,
      N: 0x71562b71999873DB5b286dF957af199Ec94617F7, O: 1000000000000000000000, P: 0.00001, Q: 1234567.5, R: 0, S: "", T: 10:20 }
  words:
    image: node
    entrypoint: sh -c 'a "b c" && d' "e \"f\" \g" h\ i '' j"k"
    command: >
      ./node --id 1
      --peers=a,b 2>&1 | tee log
    healthcheck: { test: ./ping || exit 1, interval: 1m1.5s }
  substitutions:
    image: &v1.0/image node
    hostname: *v1.0/image
    command: a=$(b "c d" | e \) f) `g; h` "$(i j)" k\tl "m\n" *.txt TcByte2e
  contexts:
    build: { context: ../merging, additional_contexts: [near=../merging/base, "far=docker-image://node:1"] }
  inactive:
    image: node
    profiles: ["off"]
