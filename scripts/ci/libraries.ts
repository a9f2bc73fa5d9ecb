// The tests that use each optional library. `.ci/long libraries` runs them with the newest version of each.
const pipelines = 'test/actors/pipelines'
const connectors = [`${pipelines}/connectors.long.test.ts`]
const excel = [`${pipelines}/files.integration.test.ts`, `${pipelines}/series.integration.test.ts`]
const codecs = [`${pipelines}/kafka-codecs.test.ts`]

export const libraryTests: Readonly<Record<string, readonly string[]>> = {
  '@clickhouse/client': connectors,
  '@duckdb/node-api': [
    'test/node/features/sql/',
    `${pipelines}/library-versions.test.ts`,
    `${pipelines}/transforms.integration.test.ts`,
    `${pipelines}/runs.integration.test.ts`,
    ...excel,
  ],
  '@huggingface/transformers': [
    'test/actors/search/embedder.integration.test.ts',
    `${pipelines}/pii-model.integration.test.ts`,
  ],
  '@modelcontextprotocol/sdk': [
    'test/actors/agents/tools.slow.test.ts',
    'test/node/server/mcp/mcp.integration.test.ts',
  ],
  '@redis/client': connectors,
  'better-sqlite3-multiple-ciphers': ['test/actors/graph/journal.integration.test.ts'],
  kafkajs: connectors,
  'lz4-napi': codecs,
  mqtt: connectors,
  mysql2: connectors,
  'pg-copy-streams': [
    `${pipelines}/connectors.integration.test.ts`,
    `${pipelines}/replicate.integration.test.ts`,
  ],
  pyodide: [`${pipelines}/python.integration.test.ts`],
  react: ['test/node/client/hooks.integration.test.ts', 'test/node/client/render-loop.integration.test.ts'],
  'read-excel-file': excel,
  snappy: codecs,
  'write-excel-file': excel,
}
