// Three real nodes get SIGTERM together under load. Each pair then restarts the cluster.
import { expect, test } from 'vitest'
import { startBank } from './deposits.ts'

test(
  'each pair serves every write, and stores new ones on two disks',
  { timeout: 400_000 },
  async ({ annotate }) => {
    const bank = await startBank()
    async function stopTogether(nodes: typeof bank.nodes) {
      const startMs = performance.now()
      await Promise.all(nodes.map((node) => node.stop()))
      await annotate(`${nodes.length} nodes stopped in ${Math.round(performance.now() - startMs)} ms`)
      for (const node of nodes) expect(node.exit(), node.output()).toBe('code 0')
    }

    const clients = bank.nodes.map(async (node) => {
      while (node.exit() === undefined) if ((await bank.deposit(node)).length > 0) return
    })
    expect(await bank.deposit(bank.nodes[0]!)).toEqual([])
    await stopTogether(bank.nodes)
    await Promise.all(clients)
    expect(bank.underReplicated()).toEqual([])

    for (const absent of bank.nodes) {
      const pair = bank.nodes.filter((node) => node !== absent)
      await Promise.all(pair.map((node) => node.restart()))
      expect(await bank.wrongDeposits(pair[0]!), `without ${absent.name}`).toEqual([])
      expect(await bank.deposit(pair[1]!)).toEqual([])
      expect(bank.underReplicated()).toEqual([])
      await stopTogether(pair)
    }
  },
)
