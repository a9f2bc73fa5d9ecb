// Opens DuckDB, which is an optional package.
import type { EngineRequest, EngineResponse } from './protocol.ts'

export interface OpenEngine {
  respond(request: EngineRequest): Promise<EngineResponse>
  close(): void
}

/** Without the package, every response says so. */
export async function openEngine(memoryMiB: number, onStuck: () => void): Promise<OpenEngine> {
  try {
    await import('@duckdb/node-api')
  } catch (error) {
    const [message = ''] = (error as Error).message.split('\n')
    return { respond: ({ id }) => Promise.resolve({ id, problem: 'missing', message }), close() {} }
  }
  const { DuckDbEngine } = await import('./duckdb-engine.ts')
  return await DuckDbEngine.open(memoryMiB, onStuck)
}
