name: Checks
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '0 3 * * 0'
  workflow_call:
permissions:
  contents: read
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        script: >-
          ${{ fromJSON(format('["run"{0}]',
          (github.event_name == 'schedule' || github.ref_type == 'tag')
          && ', "long files", "long scenarios", "long releases", "long tests", "long seeds", "long package", "long libraries", "long coverage"' || '')) }}
    runs-on: ubuntu-latest
    # The tests install their servers from Debian, and create network namespaces.
    container:
      image: node:24-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - uses: mamba-org/setup-micromamba@v2
      - run: apt-get update && apt-get install --yes python3-venv
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/${{ matrix.script }}
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      ONNXRUNTIME_NODE_INSTALL: skip
    steps:
      - run: git config --global core.autocrlf true
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      - run: npm test -- test/runtime test/supervisors test/node/journal/log
      - run: npm run test:integration -- test/node/platform/modules
      - name: Install the package and run the smoke test
        shell: bash
        run: |
          mkdir "$RUNNER_TEMP/my project"
          npm pack --ignore-scripts --pack-destination "$RUNNER_TEMP/my project"
          cd "$RUNNER_TEMP/my project"
          echo '{ "type": "module" }' >package.json
          npm install ./troupe-*.tgz
          node "$GITHUB_WORKSPACE/test/platforms/smoke-program.ts"
  project-image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      ONNXRUNTIME_NODE_INSTALL: skip
      TEST_ENGINE: docker
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      - run: npm run test:long -- test/deploy/project
