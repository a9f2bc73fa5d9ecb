// Opens DuckDB, which is an optional package.
import type { EngineRequest, EngineResponse } from './protocol.ts'

export interface OpenEngine {
  respond(request: EngineRequest): Promise<EngineResponse>
  close(): void
}

/** Never rejects. If the engine cannot start, every response says why. */
export async function openEngine(memoryMiB: number, onStuck: () => void): Promise<OpenEngine> {
  let version: string | undefined
  try {
    version = (await import('@duckdb/node-api')).version()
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
