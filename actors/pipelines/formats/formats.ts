// Finds a file format by name or extension, and loads it on first use.
import { extname } from 'node:path'
import type { Format } from './format.ts'

export type FormatName = 'csv' | 'json' | 'jsonl' | 'parquet' | 'xlsx'

export const formats: Readonly<Record<FormatName, () => Promise<Format>>> = {
  csv: async () => (await import('./csv.ts')).csv,
  json: async () => (await import('./json.ts')).json,
  jsonl: async () => (await import('./json.ts')).jsonl,
  parquet: async () => (await import('./parquet.ts')).parquet,
  xlsx: async () => (await import('./xlsx.ts')).xlsx,
}

const extensions: Readonly<Record<string, FormatName>> = {
  '.csv': 'csv',
  '.tsv': 'csv',
  '.txt': 'csv',
  '.json': 'json',
  '.jsonl': 'jsonl',
  '.ndjson': 'jsonl',
  '.parquet': 'parquet',
  '.xlsx': 'xlsx',
  '.xlsm': 'xlsx',
}

export function formatOfPath(path: string): FormatName | undefined {
  return extensions[extname(path.replace(/\.gz$/i, '')).toLowerCase()]
}
