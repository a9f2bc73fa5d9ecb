// Measures ask latency and throughput at the caller.
import { payloads } from './payload.ts'
import { perSecond } from '../workload.ts'

/** Plain data, so that it can be sent between threads. */
export interface AskFigures {
  readonly perSecond: number
  /** Latencies in microseconds. Empty for concurrent asks, where reading the clock would reduce throughput. */
  readonly tookUs: readonly number[]
}

/** Sends one request for the caller with index `place`. */
type Ask = (place: number, request: unknown) => Promise<unknown>

/** Runs `places` concurrent callers with 100-byte requests and verifies each echo. */
export async function measureAsks(asks: number, places: number, ask: Ask): Promise<AskFigures> {
  const { make, read } = payloads['100']
  const tookUs: number[] = []
  const isTimed = places === 1
  const place = async (_: unknown, index: number): Promise<void> => {
    for (let i = 0; i < asks / places; i++) {
      const sentMs = isTimed ? performance.now() : 0
      // The reply has the type of the request.
      const reply = (await ask(index, make(i))) as never
      if (isTimed) tookUs.push((performance.now() - sentMs) * 1_000)
      if (read(reply) !== i) throw new Error(`asked for ${i} and got something else`)
    }
  }
  const startMs = performance.now()
  await Promise.all(Array.from({ length: places }, place))
  return { perSecond: perSecond(asks, startMs), tookUs }
}
