// The CPU time of simulateApp for two whole apps.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { simulateApp } from 'troupe/testing'
import { app } from '../../examples/tickets/app.ts'
import { shopping } from '../../examples/tickets/simulation.ts'
import { billing, subscriptionApp } from '../../test/scenarios/sim/subscriptions.ts'
import type { AddressInfo } from 'node:net'
import type { Workloads } from '../standalone.ts'

async function cpuSeconds(run: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage()
  await run()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1e6
}

export const workloads: Workloads = {
  async tickets(report) {
    const seeds = 25
    const seconds = await cpuSeconds(() => simulateApp(app, { ...shopping, badRelease: true, seeds }))
    report({ peer: 'troupe', metric: 'rate', value: (60 * seeds) / seconds, unit: 'seeds per CPU minute' })
  },

  async billing(report) {
    await using unused = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
    await once(unused, 'listening')
    const year = { port: (unused.address() as AddressInfo).port, customers: 20, months: 12 }
    const seeds = 4
    const seconds = await cpuSeconds(() => simulateApp(subscriptionApp(year), { ...billing(year), seeds }))
    // The first seed runs twice.
    report({ peer: 'troupe', metric: 'year of 20 customers', value: seconds / (seeds + 1), unit: 'CPU s' })
  },
}
