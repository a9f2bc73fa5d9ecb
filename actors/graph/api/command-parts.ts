// Parameters and access levels that the graph's commands share.
import { param } from 'troupe'
import { isRecord } from '../../shared/values.ts'
import type { AppCommand, AppCommandContext } from 'troupe'
import type { GraphService, OpenDevice } from '../service.ts'

export type Context = Pick<AppCommandContext, 'app'>

// Commands whose input may quote notes are not audited, because the audit log is not encrypted.
// The graph's own history attributes every change.
export const reader = { role: 'graph-reader', risk: 'low' } as const
export const editor = { role: 'graph-editor', risk: 'low' } as const
export const owner = { role: 'admin', risk: 'low' } as const

export const anyCount = { min: 0, max: Number.MAX_SAFE_INTEGER }
export const nodeId = param.text('the ID of the node, such as projects/garden')
export const paging = {
  limit: param.optionOr(param.count('the size of the page', { min: 1, max: 1_000 }), 50),
  offset: param.optionOr(param.count('how many results to skip', anyCount), 0),
}

export const serviceOf = ({ app }: Context): GraphService => app.state as GraphService
export const deviceOf = (context: Context): OpenDevice => serviceOf(context).device

/** Makes a command wait for the journal. If that is unavailable, its result has `isUnreplicated: true`. */
export function waitingForJournal(command: AppCommand): AppCommand {
  const render = command.render?.bind(command)
  const warning = '\nThe journal is unavailable, so the change is only on this node until it is back.'
  return {
    ...command,
    async run(input, context) {
      const result = await command.run(input, context)
      const isSaved = await serviceOf(context).saved(/^graph (attach|import|folder \w+)$/.test(command.name))
      return isSaved || !isRecord(result) ? result : { ...result, isUnreplicated: true }
    },
    ...(render && {
      render: (result) =>
        render(result) + (isRecord(result) && result['isUnreplicated'] === true ? warning : ''),
    }),
  }
}
