// Delivers the messages of Kafka, Redis Streams or MQTT to actors.
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { parseJson } from '../data/json.ts'
import { resolveEndpoint, withDriver } from './endpoint.ts'
import { localEnvironment } from './environment.ts'
import type { Endpoint } from '../definition/pipeline.ts'
import type { Environment } from './environment.ts'

export interface FeedOptions {
  /** The broker remembers the progress under this name. Run one feed for each. */
  readonly group: string
  readonly signal: AbortSignal
  readonly environment?: Environment
  /** Usually an ask. A message is acknowledged when this resolves, and delivered again if it rejects. */
  deliver(message: unknown): unknown
  /** Called before each reconnection. */
  onError(fault: Fault): void
}

/** Delivers each message at least once, parsed if it is JSON, and reconnects until the signal aborts. */
export async function feedActors(source: Endpoint, options: FeedOptions): Promise<void> {
  const { group, signal, environment = localEnvironment() } = options
  const resolved = await resolveEndpoint(source, 'read', { environment })
  if ((await resolved.connector.load()).subscribe === undefined) {
    throw new Fault('option-invalid', `${resolved.connector.name} is not a broker`, {
      hint: 'Use kafka, redis or mqtt.',
    })
  }
  let failures = 0
  async function handle(text: string): Promise<void> {
    await options.deliver(parseOrKeep(text))
    failures = 0
  }
  while (!signal.aborted) {
    try {
      await withDriver(resolved, signal, (driver, settings) =>
        driver.subscribe?.(settings, { group, signal, handle }),
      )
    } catch (error) {
      if (signal.aborted) return
      options.onError(Fault.wrap(error, 'connector-failed', `Cannot feed "${group}"`))
    }
    await setTimeout(Math.min(30_000, 250 * 2 ** failures++), undefined, { signal }).catch(() => undefined)
  }
}

function parseOrKeep(text: string): unknown {
  try {
    return parseJson(text, String)
  } catch {
    return text
  }
}
