// Customers ask for refunds and press Retry, while nodes crash and replies are lost. No refund may be paid twice.
import assert from 'node:assert/strict'
import { scriptedModel } from 'troupe/gateway'
import { simulateApp } from 'troupe/testing'
import { app } from './app.ts'

const customers = ['ada', 'bob', 'eve']
const patiently = { retry: { forMs: 300_000 } }

/** Asks for a refund, unless the conversation shows that it has asked before. */
const model = scriptedModel(({ messages }) =>
  messages.slice(1).some((message) => JSON.stringify(message).includes('refund'))
    ? 'That is done.'
    : { tool: 'refund', input: {} },
)

/** An MCP server that pays on every call, so only the agent can prevent a second payment. */
async function shop(request: Request, paid: string[]): Promise<Response> {
  if (request.method !== 'POST') return new Response(null, { status: 405 })
  const {
    id,
    method,
    params: { protocolVersion, _meta: meta } = {},
  } = (await request.json()) as {
    id?: number
    method: string
    params?: { protocolVersion?: string; _meta?: Record<string, string> }
  }
  if (id === undefined) return new Response(null, { status: 202 })
  if (method === 'tools/call') paid.push(meta?.['troupe/caller'] ?? '')
  const results: Record<string, object> = {
    initialize: { protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 'shop', version: '1' } },
    'tools/list': {
      tools: ['find_order', 'refund'].map((name) => ({ name, inputSchema: { type: 'object' } })),
    },
    'tools/call': { content: [{ type: 'text', text: 'Refunded $40.' }] },
  }
  return Response.json({ jsonrpc: '2.0', id, result: results[method] ?? {} })
}

export async function simulateRefunds(seeds: number): Promise<void> {
  await simulateApp(app, {
    seeds,
    async setup({ node, service }) {
      const paid: string[] = []
      service('http://model.test', model)
      service('http://127.0.0.1:7500', (request) => shop(request, paid))
      await node.apps.call('gateway provider set', {
        name: 'scripted',
        config: { url: 'http://model.test/v1', models: ['chat'] },
      })
      return paid
    },
    async workload({ as, random, sleep, state: paid }) {
      const supervise = async (customer: string) => {
        const chat = as({ id: 'sam', roles: ['supervisor'] }).entity('support', customer)
        for (; ; await sleep(500)) {
          const turn = (await chat.ask('view', {}, patiently)).turns.at(-1)
          assert.equal(turn?.fault, undefined)
          if (turn?.status === 'completed') return
          // The supervisor looks at the payments only when the agent says that the outcome is unknown.
          const isApproved = !(turn?.waitingFor?.message.includes('may have') && paid.includes(customer))
          if (turn?.approval) await chat.ask('decide', { id: turn.approval.id, isApproved }, patiently)
        }
      }
      await Promise.all(
        customers.map(async (customer) => {
          for (const ids of [{ id: 'first' }, { id: 'again', replaces: 'first' }]) {
            await sleep(random.integer(7_000))
            await as(customer)
              .entity('support', customer)
              .ask('send', { ...ids, text: 'My kettle leaks.' }, patiently)
            await supervise(customer)
          }
        }),
      )
    },
    check: ({ state: paid }) => assert.deepEqual(paid.toSorted(), customers),
  })
}

if (import.meta.main) await simulateRefunds(Number(process.argv[2] ?? 50))
