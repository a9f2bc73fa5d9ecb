// stuck ls, stuck retry and stuck discard: the stored work that waits for a fix of the app, on all nodes.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { defineCommand } from '../../framework/define.ts'
import { acrossNodes, count, option, optional, optionOr, path, text } from '../../framework/parameters.ts'
import { actOnItems, describeItem, matchingItems } from '../../admin/repair/stuck-items.ts'
import { listWaitingRuns } from '../../admin/repair/waiting-runs.ts'
import { mayRetry } from '../../../../runtime/protocol/outage.ts'
import { endHung, matchingHung } from '../../admin/repair/hung-items.ts'
import type { HungLine } from '../../admin/repair/hung-items.ts'
import type { Command } from '../../framework/define.ts'
import type { StuckFilter, StuckLine } from '../../admin/repair/stuck-items.ts'

const rowsDefault = 50
const offsetMax = 10_000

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

export const stuckLs: Command<Selection & { readonly limit: number; readonly offset: number }, StuckList> =
  defineCommand({
    name: 'stuck ls',
    summary:
      'List the reliable messages, timers, runs and cron occurrences that have met a bug, the runs that wait for a decision, and hung handlers and steps.',
    details:
      'Work with a bug stays stored, and continues by itself after a fix or a rollback. After a restart, a message or timer is listed once it has failed again.',
    role: 'operate',
    parameters: {
      ...selection,
      limit: optionOr(
        count(`maximum number of rows; default ${rowsDefault}`, { min: 1, max: 1_000 }),
        rowsDefault,
      ),
      offset: optionOr(count('rows to skip', { min: 0, max: offsetMax }), 0),
    },
    examples: ['stuck ls', 'stuck ls account/ada'],
    across: {
      unasked: () => 'all',
      merge(parts, { limit, offset }) {
        const all = parts
          .flatMap(({ data }) => data.items)
          .toSorted((a, b) => byText(a.since, b.since) || byText(a.holder, b.holder))
        // For a while after a move, two nodes list the same item.
        const items = [...new Map(all.map((item) => [item.id, item])).values()]
        const total = parts.reduce((sum, { data }) => sum + data.total, items.length - all.length)
        return {
          items: items.slice(offset, offset + limit),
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
    async run(input, { node, isRemote }) {
      await listWaitingRuns(node)
      const matching = matchingItems(node, input)
      const oldest = matching
        .toSorted(
          ([aPath, a], [bPath, b]) => Math.floor(a.sinceMs) - Math.floor(b.sinceMs) || byText(aPath, bPath),
        )
        // The rows of several nodes are skipped after they are merged.
        .slice(isRemote === true ? 0 : input.offset, input.offset + input.limit)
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

function byText(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}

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
      "Use it after a fix that needed no restart, such as a corrected setting or entity. With the --id of a hung handler or step, it fails that attempt; a handler's message is then lost unless it is stored, and a plain actor restarts without its state. A run that waits for a decision is retried only if it is named.",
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
      await listWaitingRuns(node)
      // A retry would repeat a step that may have taken effect, so such a run must be named.
      const items = matchingItems(node, input).filter(
        ([holder, { needsDecision }]) =>
          needsDecision !== true || input.id !== undefined || holder === input.path,
      )
      const acted = await actOnItems(node, action, items, signal)
      return { action, count: acted + (await endHung(node, action, input, signal)) }
    },
  })
}
