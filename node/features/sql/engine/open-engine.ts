// Opens DuckDB, which is an optional package.
import type * as DuckDb from '@duckdb/node-api'
import type { EngineRequest, EngineResponse } from './protocol.ts'

export interface OpenEngine {
  respond(request: EngineRequest): Promise<EngineResponse>
  close(): void
}

/** Never rejects. If the engine cannot start, every response says why. */
export async function openEngine(memoryMiB: number, onStuck: () => void): Promise<OpenEngine> {
  let version: string | undefined
  try {
    version = (await importDuckDb()).version()
    if (/^v?[01]\./.test(version)) throw new Error('SQL needs version 2 or newer')
    const { DuckDbEngine } = await import('./duckdb-engine.ts')
    return await DuckDbEngine.open(memoryMiB, onStuck)
  } catch (error) {
    const [reason = ''] = (error as Error).message.split('\n')
    const problem = reason.includes('Out of Memory') ? 'memory' : 'missing'
    const message = version === undefined ? reason : `${version} cannot start: ${reason}`
    return { respond: ({ id }) => Promise.resolve({ id, problem, message }), close() {} }
  }
}

/**
 * The library reads all texts with one decoder, which it makes when it loads, and which would drop a leading U+FEFF.
 * The engine has its process or thread to itself, so no other code sees the replaced class.
 */
async function importDuckDb(): Promise<typeof DuckDb> {
  const Standard = TextDecoder
  globalThis.TextDecoder = class extends Standard {
    constructor(encoding?: string) {
      super(encoding, { ignoreBOM: true })
    }
  }
  try {
    return await import('@duckdb/node-api')
  } finally {
    globalThis.TextDecoder = Standard
  }
}
