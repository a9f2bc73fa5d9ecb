// The demo's app: it opens the shop, and has a tour page from which things can be broken.
import { defineActor, defineApp, defineCommand, Fault, param } from 'troupe'
import { counter } from '../stories/hello/counter.ts'
import { greeter } from '../stories/hello/greeter.ts'
import { release, startTransfer, transfer, wallet } from './bank.ts'
import { customer, departments, inventory, payments, shop } from './shop.ts'

interface Tour {
  readonly nodeCount: number
  readonly missing: Readonly<Record<string, string>>
  readonly recorded?: object
}

const pauseMs = 1_500

const killSwitch = defineActor('kill-switch', {
  on: {
    /** Replies before the process ends. */
    arm: (self) => self.after(300, 'fire'),
    fire: () => void process.kill(process.pid, 'SIGKILL'),
    stutter(self) {
      for (const turn of [0, 1, 2])
        self.after(300 + 3 * turn * pauseMs, 'pause', undefined, { key: `pause-${turn}` })
    },
    pause: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs),
  },
})

const tourOf = ({ config }: { config: unknown }): Tour | undefined => (config as { tour?: Tour }).tour

/** The data of an earlier run has the shop already. */
function ignoreRunning(error: unknown): void {
  if (!Fault.is(error) || error.code !== 'name-taken') throw error
}

export const app = defineApp({
  name: 'demo',
  summary: 'Run a sample shop.',
  config: { tour: param.option(param.json<Tour>('what this run of the demo has')) },
  // The examples of the console's help use the last two.
  actors: [shop, payments, inventory, ...departments, counter, greeter],
  entities: [customer, wallet, transfer, release],
  start: (context) => context.every(2_000, 'start a transfer', () => startTransfer(context.node)),
  perNode: { 'demo/kill-switch': { definition: killSwitch, place: 'main' } },
  pages: [
    {
      id: 'tour',
      title: 'Demo tour',
      role: 'view',
      icon: 'M5 21V4h14l-3 4 3 4H5',
      module: new URL('./assets/tour.js', import.meta.url),
    },
  ],
  commands: [
    defineCommand({
      name: 'demo open',
      summary: 'Start the shop on the nodes.',
      role: 'admin',
      async run(_input, { node, app: context }) {
        const nodeCount = tourOf(context)?.nodeCount ?? 1
        const on = (index: number, name: string) => ({ name, place: { node: `n${(index % nodeCount) + 1}` } })
        await node.spawn(payments, on(1, 'payments')).catch(ignoreRunning)
        await node.spawn(inventory, on(2, 'inventory')).catch(ignoreRunning)
        for (const [index, region] of ['europe', 'americas', 'asia'].entries())
          await node.spawn(shop, on(index, `shop/${region}`)).catch(ignoreRunning)
      },
    }),
    defineCommand({
      name: 'demo tour',
      summary: 'Say what this run of the demo has.',
      role: 'view',
      run: (_input, { app: context }) => tourOf(context),
    }),
    defineCommand({
      name: 'demo break',
      summary: 'Imitate a release of the bank that has a bug.',
      role: 'admin',
      run: (_input, { node }) => node.entity(release, 'bank').ask('set', true),
    }),
    defineCommand({
      name: 'demo mend',
      summary: 'Imitate the release that fixes the bug.',
      role: 'admin',
      async run(_input, { node, app: context }) {
        await node.entity(release, 'bank').ask('set', false)
        // Each node reads the switch before its next transfer. A real release retries the stuck work when it starts.
        await context.clock.sleep(3_000)
        await context.call('stuck retry', { path: 'transfer' })
      },
    }),
    defineCommand({
      name: 'demo slow',
      summary: "Pause a node's main thread three times.",
      role: 'admin',
      parameters: { name: param.nodeName('node name') },
      run: ({ name }, { node }) => node.lookup(killSwitch, `demo/kill-switch/${name}`).ask('stutter'),
    }),
    defineCommand({
      name: 'demo kill',
      summary: "End a node's process with SIGKILL.",
      role: 'admin',
      parameters: { name: param.nodeName('node name') },
      run: ({ name }, { node }) => node.lookup(killSwitch, `demo/kill-switch/${name}`).ask('arm'),
    }),
  ],
})
