// dead discard: deletes stored dead letters.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { defineCommand } from '../../framework/define.ts'
import { acrossNodes, option, optional, path, text } from '../../framework/parameters.ts'
import { actOnAllStored, actOnStored, addressOf } from './stored.ts'
import { isUnder } from '../../framework/dispatch/actor-lookup.ts'
import type { Command } from '../../framework/define.ts'

interface DiscardInput {
  readonly path: string | undefined
  readonly id: string | undefined
  readonly node: string | undefined
}

export interface Discarded {
  readonly count: number
  /** Letters that stay stored, because their receiver could not delete them. */
  readonly failed: number
}

export const deadDiscard: Command<DiscardInput, Discarded> = defineCommand({
  name: 'dead discard',
  summary: 'Delete stored dead letters for good.',
  details: 'These are the reliable messages that their receivers have refused. Give a path, an id, or both.',
  risk: 'high',
  role: 'operate',
  parameters: {
    path: optional(path('the letters of this actor and its descendants')),
    id: option(text('only the letter with this id')),
    node: acrossNodes('all'),
  },
  examples: ['dead discard wallet/ada'],
  across: {
    unasked: ({ id }) => (id === undefined ? 'all' : 'own'),
    merge: (parts) => ({
      count: parts.reduce((sum, { data }) => sum + data.count, 0),
      failed: parts.reduce((sum, { data }) => sum + data.failed, 0),
    }),
  },
  view: {
    isNo: ({ failed }) => failed > 0,
    print: ({ count, failed }) =>
      `${count} discarded${failed === 0 ? '' : `; ${failed} failed and stay stored. Give an id to see its fault`}`,
  },
  async run({ path: root, id }, { node, signal }) {
    if (id === undefined && root !== undefined) {
      const { ids, failed } = await actOnAllStored(node, 'discard', { path: root, reason: undefined }, signal)
      return { count: ids.length, failed }
    }
    const address = addressOf(id)
    if (address === undefined)
      throw new Fault(
        'argument-invalid',
        'Cannot discard dead letters: give a path, or the --id of a stored letter',
        {
          hint: 'Take one from "dead". A letter with a numeric id is only in memory.',
        },
      )
    const isDiscarded = isUnder(address.path, root) && (await actOnStored(node, 'discard', address))
    return { count: Number(isDiscarded), failed: 0 }
  },
})
