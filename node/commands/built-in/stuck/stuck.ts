// stuck ls, stuck retry and stuck discard: the stored work that waits for a fix of the app, on all nodes.
import { Fault } from '../../../../runtime/fault.ts'
import { defineCommand } from '../../framework/define.ts'
import { acrossNodes, count, option, optional, optionOr, path, text } from '../../framework/parameters.ts'
import { actOnItems, describeItem, matchingItems } from '../../admin/repair/stuck-items.ts'
import { mayRetry } from '../../../../runtime/messaging/outage.ts'
import { endHung, matchingHung } from '../../admin/repair/hung-items.ts'
import type { HungLine } from '../../admin/repair/hung-items.ts'
import type { Command } from '../../framework/define.ts'
import type { StuckFilter, StuckLine } from '../../admin/repair/stuck-items.ts'

const rowsDefault = 50

export interface StuckList {
  /** The oldest first. */
  readonly items: readonly StuckLine[]
  readonly total: number
  /** Handlers and steps that are still running after a long time, the oldest first. `total` does not count them. */
  readonly hung?: readonly HungLine[]
  /** Failed projections, and entities that have lately failed, such as in their upgrade. Work for them waits too, but is not itemized. */
  readonly failing?: readonly { readonly path: string; readonly message: string }[]
}

export interface StuckActed {
  readonly action: 'retry' | 'discard'
  readonly count: number
}

type Selection = StuckFilter & { readonly node: string | undefined }

const selection = {
  path: optional(path('only work that this entity or type holds or receives')),
  id: option(text('only the item with this id')),
  node: acrossNodes('all'),
}

export const stuckLs: Command<Selection & { readonly limit: number }, StuckList> = defineCommand({
  name: 'stuck ls',
  summary:
    'List the reliable messages, timers, runs and cron occurrences that have met a bug, and hung handlers and steps.',
  details:
    'They stay stored, and continue by themselves after a fix or a rollback. After a restart, an item is listed once it has failed again.',
  role: 'operate',
  parameters: {
    ...selection,
    limit: optionOr(
      count(`maximum number of rows; default ${rowsDefault}`, { min: 1, max: 1_000 }),
      rowsDefault,
    ),
  },
  examples: ['stuck ls', 'stuck ls account/ada'],
  across: {
    unasked: () => 'all',
    merge(parts, { limit }) {
      const all = parts.flatMap(({ data }) => data.items).toSorted((a, b) => a.since.localeCompare(b.since))
      // For a while after a move, two nodes list the same item.
      const items = [...new Map(all.map((item) => [item.id, item])).values()]
      const total = parts.reduce((sum, { data }) => sum + data.total, items.length - all.length)
      return {
        items: items.slice(0, limit),
        total,
        ...hungPart(
          parts.flatMap(({ data }) => data.hung ?? []),
          limit,
        ),
        ...failingPart(
          parts.flatMap(({ data }) => data.failing ?? []),
          limit,
        ),
      }
    },
  },
  view: async () => (await import('./stuck.view.ts')).stuckLs,
  async run(input, { node }) {
    const matching = matchingItems(node, input)
    const oldest = matching.toSorted(([, a], [, b]) => a.sinceMs - b.sinceMs).slice(0, input.limit)
    const lines = await Array.fromAsync(oldest, (entry) => describeItem(node, entry))
    const items = lines.filter((line) => line !== undefined)
    const failing = node.entityManager.cooldowns
      .recentFailures(node.runtime.host.clock.now())
      .filter(
        ([entity, { code }]) =>
          !mayRetry({ code }) &&
          input.id === undefined &&
          `${entity}/`.startsWith(`${input.path ?? entity}/`),
      )
      .map(([entity, { message }]) => ({ path: entity, message }))
    const projections = node.projections.list.flatMap(({ name, status, fault }) =>
      status === 'failed' && fault !== undefined && (input.id ?? input.path) === undefined
        ? { path: `$projection/${name}`, message: fault.message }
        : [],
    )
    return {
      items,
      total: matching.length - lines.length + items.length,
      ...hungPart(matchingHung(node, input), input.limit),
      ...failingPart([...projections, ...failing], input.limit),
    }
  },
})

function hungPart(hung: readonly HungLine[], limit: number): Pick<StuckList, 'hung'> {
  return hung.length === 0 ? {} : { hung: hung.toSorted((a, b) => a.sinceMs - b.sinceMs).slice(0, limit) }
}

function failingPart(failing: NonNullable<StuckList['failing']>, limit: number): Pick<StuckList, 'failing'> {
  return failing.length === 0 ? {} : { failing: failing.slice(0, limit) }
}

export const stuckActions: readonly Command[] = [
  actionCommand('retry', {
    summary: 'Try stuck work again now.',
    details:
      'Use it after a fix that needed no restart, such as a corrected setting or entity. With the --id of a hung handler or step, it fails that attempt.',
    risk: 'medium',
  }),
  actionCommand('discard', {
    summary: 'Give up stuck work for good.',
    details:
      'The messages behind a discarded one continue, and a periodic timer or cron job goes on with its next time. An attempt that is under way may still succeed. With the --id of a hung handler, it refuses that message.',
    risk: 'high',
  }),
]

function actionCommand(
  action: StuckActed['action'],
  description: { summary: string; details: string; risk: 'medium' | 'high' },
): Command<Selection, StuckActed> {
  return defineCommand({
    name: `stuck ${action}`,
    ...description,
    role: 'operate',
    parameters: selection,
    examples: [`stuck ${action} account/ada`],
    across: {
      unasked: () => 'all',
      merge: (parts) => ({ action, count: parts.reduce((sum, { data }) => sum + data.count, 0) }),
    },
    view: async () => (await import('./stuck.view.ts')).stuckActed,
    async run(input, { node, signal }) {
      if (action === 'discard' && (input.path ?? input.id) === undefined)
        throw new Fault('argument-invalid', 'Cannot discard stuck work: neither a path nor --id is given', {
          hint: 'Take one from "stuck ls".',
        })
      const acted = await actOnItems(node, action, matchingItems(node, input), signal)
      return { action, count: acted + (await endHung(node, action, input, signal)) }
    },
  })
}
