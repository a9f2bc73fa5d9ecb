// `troupe serve --store --nodes`: how evenly the nodes get connections, and how soon a killed one serves again.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Connection } from '../e2e/connection.ts'
import { deploy } from '../e2e/deployment.ts'
import { Servers } from '../e2e/servers.ts'
import type { Report } from '../standalone.ts'

const connections = 1_000

export async function measureSharedPort(count: number, report: Report): Promise<void> {
  await using servers = new Servers()
  const [app, peer] = [join(import.meta.dirname, 'app.ts'), `troupe-${count}`]
  const { ports } = await deploy(servers, {
    app,
    nodes: 1,
    store: await servers.postgres(),
    flags: [`--nodes=${count}`, '--name=n'],
  })
  const servingNode = async (): Promise<string> => {
    const connection = new Connection(ports[0] ?? 0)
    return (
      (await connection.request('GET', '/readyz', undefined).finally(() => connection.close())) as {
        node: string
      }
    ).node
  }
  for (const seen = new Set<string>(); seen.size < count; await sleep(50)) seen.add(await servingNode())
  const byNode = Map.groupBy(await Promise.all(Array.from({ length: connections }, servingNode)), String)
  const shares = Array.from(
    { length: count },
    (_, index) => ((byNode.get(`n-${index + 1}`)?.length ?? 0) * count) / connections,
  )
  report({
    peer,
    metric: 'largest deviation from an even share',
    unit: '%',
    value: 100 * Math.max(...shares.map((share) => Math.abs(share - 1))),
  })

  const { pid } = JSON.parse(readFileSync(join(servers.folder, 'n0/nodes/1/service.json'), 'utf8')) as {
    pid: number
  }
  const killedMs = performance.now()
  process.kill(pid, 'SIGKILL')
  do await sleep(25)
  while ((await servingNode().catch(() => undefined)) !== 'n-1')
  report({ peer, metric: 'a killed node serves again', unit: 'ms', value: performance.now() - killedMs })
}
