// A support agent: each customer has one conversation, and a supervisor approves refunds.
import { pathToFileURL } from 'node:url'
import { defineApp } from 'troupe'
import { defineAgent } from 'troupe/agents'

const { SHOP_URL: url = 'http://127.0.0.1:7500/mcp', SUPPORT_WEB: web } = process.env

const support = defineAgent('support', {
  model: 'chat',
  instructions: 'Help the customer with their order. Look it up before you refund it.',
  mcp: [{ url, tools: ['find_order', 'refund'], needsApproval: ['refund'], idempotent: ['find_order'] }],
  staffRole: 'supervisor',
})

export const app = defineApp({
  name: 'support',
  requires: ['agents'],
  entities: [support],
  roles: { supervisor: { summary: 'approves refunds' } },
  access: {
    support: [
      {
        role: 'user',
        messages: ['send', 'attach', 'cancel', 'history'],
        watch: true,
        allows: ({ caller, key }) => key === caller.id,
      },
      { role: 'supervisor', messages: ['decide', 'retry', 'view'], watch: true, events: ['streamed'] },
    ],
  },
  web: { dir: web ? pathToFileURL(web) : new URL('./web/dist', import.meta.url) },
})
