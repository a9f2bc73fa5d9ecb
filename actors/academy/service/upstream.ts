// Sends the statistics of an offline academy to another one, whenever that is reachable.
import { hash } from 'node:crypto'
import { clean } from '../text.ts'
import { sumUsage } from './metering.ts'
import type { Coordinator } from './coordinator.ts'

const uploadTimeoutMs = 10_000

/** Sends totals, so a lost or repeated upload does no harm. */
export async function uploadUsage({ world, config, node, signer, signal }: Coordinator): Promise<void> {
  // The suffix tells apart installations with the same node name.
  const source = `${node.name.replaceAll(/\W/g, '-').slice(0, 30)}-${hash('sha256', signer.publicKey).slice(0, 6)}`
  const totals = sumUsage(world.usage.all().filter(({ isOffline }) => !isOffline))
  const response = await fetch(new URL('/api/v1/academy/usage', config.upstream), {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${config.upstreamToken}` },
    body: JSON.stringify({ source, totals }),
    redirect: 'error',
    signal: AbortSignal.any([signal, AbortSignal.timeout(uploadTimeoutMs)]),
  })
  const body = await response.text()
  if (!response.ok) throw new Error(`status ${response.status}: ${clean(body)}`)
}
