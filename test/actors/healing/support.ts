// A quickly sampling node, and a local HTTP server that records requests.
import { once } from 'node:events'
import { mkdtempDisposable } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { startNode } from 'troupe'
import { governance } from 'troupe/governance'
import { healing } from 'troupe/healing'
import { expect } from 'vitest'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'
import { eventually } from '../../support/readiness.ts'
import type { AddressInfo } from 'node:net'
import type { IncidentDetail } from 'troupe/healing'

type Call = (name: string, input?: object) => Promise<any>

export { eventually }
export const scratch = () => mkdtempDisposable(join(tmpdir(), 'troupe-healing-'))
export const eventsOf = ({ timeline }: IncidentDetail) => timeline.map(({ event }) => event)

export function incidentWith(call: Call, id: number, expected: object): Promise<IncidentDetail> {
  return eventually(async () => {
    const incident = await call('healing incident', { id })
    const timeline = incident.timeline.map(({ event, text }: any) => `${event}: ${text}`)
    expect(incident, timeline.join('\n')).toMatchObject(expected)
    expect(incident.ledger).toHaveLength(incident.timeline.length)
    return incident
  })
}

export async function startHealing(config: object = {}, data?: string, journal?: string) {
  await using starting = new AsyncDisposableStack()
  const node = starting.use(
    await startNode({
      apps: ['healing'],
      latencies: true,
      ...(journal === undefined ? {} : { journal }),
      data: data ?? starting.use(await scratch()).path,
      config: { healing: { ...quickHealing, intervalMs: 25, cooldownMs: 0, ...config } },
    }),
  )
  const cleanup = starting.move()
  const call: Call = (name, input) => node.apps.call(name, input)
  const incident = (id: number, expected: object) => incidentWith(call, id, expected)
  return {
    node,
    call,
    incident,
    healing: healing(node),
    async vote(id: number, choice: 'yes' | 'no') {
      const { attempts } = await incident(id, {
        status: 'voting',
        waitingFor: expect.stringContaining('open'),
      })
      await governance(node).vote(attempts.at(-1)!.id, { voter: 'admin', choice })
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  }
}

export async function startReceiver() {
  const requests: { url: string; headers: any; body: any; status: number; atMs: number }[] = []
  const reply = { status: 200, body: {}, headers: {} }
  const server = createServer(async (request, response) => {
    const body = JSON.parse(await text(request))
    requests.push({
      url: request.url!,
      headers: request.headers,
      body,
      status: reply.status,
      atMs: performance.now(),
    })
    response.writeHead(reply.status, reply.headers).end(JSON.stringify(reply.body))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, requests, reply, [Symbol.dispose]: () => server.close().closeAllConnections() }
}
