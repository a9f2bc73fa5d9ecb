import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'

const read = (file: string): string => readFileSync(new URL(`../../../../${file}`, import.meta.url), 'utf8')

test.each(['README.md', 'docs/build/sql.md', 'docs/reference/faults.md'])(
  '%s installs the tested DuckDB',
  (page) => {
    const version = JSON.parse(read('package.json')).devDependencies['@duckdb/node-api']
    expect(new Set(read(page).match(/(?<=@duckdb\/node-api@)[\w.-]+/g))).toEqual(new Set([version]))
  },
)
