// Finds the stored entities of a type on all nodes. It needs no definition, since a retired type may have none.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { entityKeyOf, headPage } from '../../../journal/walk.ts'
import { familyNames } from '../../../platform/modules/families.ts'
import { reportingMembers } from '../../../cluster/commit-feed/committed-records.ts'
import { queryNodes } from '../../admin/statistics/node-query.ts'
import { actorOfStream } from '../../../../runtime/durable/keys/key-archive.ts'
import type { NodeQuery } from '../../admin/statistics/node-query.ts'
import type { CommandNode } from '../../framework/context.ts'

const pageTimeoutMs = 30_000

interface PathPage {
  readonly paths: readonly string[]
  readonly next: string | null
}

export const nodeTypePaths: NodeQuery<PathPage> = {
  name: 'node-type-paths',
  async run({ runtime }, input) {
    const [type, after, keys = ''] = Array.isArray(input) ? input.map(String) : []
    const { durability } = runtime.host
    if (durability === undefined) return { paths: [], next: null }
    const { heads, next } = await headPage(durability.journal, `${type}/${keys}`, after)
    // An entity that has been forgotten can still have descendants or archived keys.
    const paths = heads.map(({ id }) => actorOfStream(id).split('/', 2).join('/'))
    return { paths: paths.filter((path) => entityKeyOf(path) !== undefined), next }
  },
}

/** @param keys what their encoded keys begin with @throws {Fault} `argument-invalid` `records-unavailable` */
export async function pathsOfType(node: CommandNode, type: string, keys: string = ''): Promise<string[]> {
  if (type.includes('/') || (keys === '' && familyNames().includes(type)))
    throw new Fault('argument-invalid', `Cannot erase all of "${type}": it is not a type of your app`, {
      hint: 'Give the name of an entity type or a workflow, without a key.',
    })
  const { cluster, runtime } = node
  const hasOneJournal = cluster === undefined || runtime.host.durability?.journal.isShared === true
  const names = hasOneJournal
    ? [node.name]
    : reportingMembers(cluster).flatMap((number) => cluster.facts.member(number)?.name ?? [])
  const found = new Set<string>()
  for (const name of names)
    for (let after: string | null = `${type}/${keys}`; after !== null;) {
      const page: PathPage | undefined = (
        await queryNodes(node, nodeTypePaths, [type, after, keys], cluster && name, pageTimeoutMs)
      )[0]?.data
      if (page === undefined)
        throw new Fault(
          'records-unavailable',
          `Cannot list the entities of "${type}": ${name} does not answer`,
          {
            hint: 'Repeat the command when all nodes are up and run this release.',
          },
        )
      for (const path of page.paths) found.add(path)
      after = page.next
    }
  return [...found].toSorted()
}
