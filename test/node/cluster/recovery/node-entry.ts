// A node in a child process, controlled over IPC by `NodeProcess`.
import { startNode } from 'troupe'
import { entityList, rootList, wallet } from './list-actors.ts'

process.on('disconnect', () => process.exit(0))
const options = JSON.parse(process.argv[2]!)
const starting = startNode({ ...options, load: [`${import.meta.dirname}/list-actors.ts`] })

async function handle(method: string, [path, message, payload]: any[]) {
  const node = await starting
  switch (method) {
    case 'start':
      return node.entities(entityList)
    case 'stop':
      return await node.stop()
    case 'spawn':
      return (await node.spawn(rootList, { name: path, ...(node.cluster && { place: { node: node.name } }) }))
        .path
    case 'level':
      return node.formatLevel
    case 'drain':
      return (await node.admin.drain(path)).status
    case 'transfer':
      return await node.transact(
        [node.entity(wallet, 'from'), node.entity(wallet, 'to')],
        async (from, to) => [await from.ask('add', -5), await to.ask('add', 5)],
        { retry: true },
      )
    case 'accept-loss':
      return await node.cluster!.councilClient.proposals.order({ type: 'accept-loss', node: path })
    case 'awaited':
      // Loaded on use, because this file also runs in the packages that write the fixtures.
      return (await import('../../../../node/stores/backup/missing-data.ts'))
        .findMissingData(node.cluster!.facts)
        .map((missing) => missing.node)
    case 'status':
      return {
        voters: node.cluster!.councilClient.council.voters.length,
        members: [...node.cluster!.facts.members()].map(({ name }) => name).toSorted(),
        isMirrored: [...node.cluster!.facts.members()].every(
          ({ mirrors }) => mirrors.length === options.cluster.mirrors,
        ),
      }
    default: {
      const ref = path.startsWith('entity/')
        ? node.entity(entityList, path.slice('entity/'.length))
        : node.find(path)
      return await (ref as any).ask(message, payload, { timeoutMs: 5_000 })
    }
  }
}

process.on('message', ({ id, method, args }: any) => {
  handle(method, args).then(
    (value) => process.send!({ id, value }),
    (error) => process.send!({ id, error: `${error.code}: ${error.message}` }),
  )
})
