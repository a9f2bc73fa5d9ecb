// Three real nodes with a floor, and a record of the deposits that they have acknowledged.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { serveProcesses } from '../../../support/serve.ts'

type Service = Awaited<ReturnType<typeof serveProcesses>>['nodes'][number]

const actors = Array.from({ length: 30 }, (_, key) => `account/a${key}`)

export async function startBank() {
  const apps = [join(import.meta.dirname, '../../stores/backup/bank-app.ts')]
  const { nodes, stop } = await serveProcesses({ count: 3, apps })
  onTestFinished(stop)
  const acknowledged: { actor: string; id: string }[] = []
  return {
    nodes,
    /** Makes one deposit in each account. @returns the faults */
    async deposit(node: Service) {
      const results = await Promise.allSettled(
        actors.map(async (actor) => {
          const id = crypto.randomUUID()
          await node.call('ask', { actor, message: 'deposit', payload: id, timeout: 60_000 })
          acknowledged.push({ actor, id })
        }),
      )
      return results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
    },
    /** The acknowledged deposits that their account does not have exactly once. */
    async wrongDeposits(node: Service) {
      const answers = await Promise.all(
        actors.map((actor) => node.call('ask', { actor, message: 'get', timeout: 60_000 })),
      )
      return acknowledged.filter(
        ({ actor, id }) =>
          answers[actors.indexOf(actor)].reply.received.filter((one) => one === id).length !== 1,
      )
    },
    /** The acknowledged deposits that are in the log files of fewer than two nodes. */
    underReplicated() {
      const logs = nodes.map(({ data }) =>
        Buffer.concat(globSync(join(data, 'journal/log/*.log')).map((file) => readFileSync(file))),
      )
      return acknowledged.filter(({ id }) => logs.filter((log) => log.includes(id)).length < 2)
    },
  }
}
