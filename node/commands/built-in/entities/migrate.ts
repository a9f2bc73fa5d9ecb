// migrate: stores the state of each of a type's entities in the shape of the loaded release.
import { convertName } from '../../../../runtime/protocol/system-messages.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../../runtime/messaging/retry.ts'
import { defineCommand } from '../../framework/define.ts'
import { flag, text } from '../../framework/parameters.ts'
import type { Command } from '../../framework/define.ts'
import type { WalkedEntity } from '../../../features/changes/change-calls.ts'

/** Few enough to leave room for live traffic, and enough to share syncs. */
const convertedAtOnce = 32
const timeoutMs = 30_000
const failuresListed = 10

export interface Migrated {
  readonly type: string
  /** The entities that it has seen. */
  entities: number
  converted: number
  failed: number
  /** The first of those that failed. */
  readonly failures: { readonly path: string; readonly message: string }[]
}

export const migrate: Command<{ readonly type: string; readonly redo: boolean }, Migrated> = defineCommand({
  name: 'migrate',
  summary: "Convert the stored states of a type's entities to the loaded release, beside live traffic.",
  details:
    'It activates each entity that still has an older shape, with its start hooks. Run it again after an interruption: it skips what is converted. The previous release can still read an entity until that entity changes.',
  risk: 'high',
  role: 'operate',
  parameters: {
    type: text('entity type'),
    redo: flag(
      'after fixing an upgrade function, convert again each entity whose original state is still stored',
    ),
  },
  examples: ['migrate account'],
  view: {
    isNo: ({ failed }) => failed > 0,
    print: ({ type, entities, converted, failed, failures }, style) =>
      [
        `converted ${converted} of ${entities} entities`,
        ...(converted + failed < entities
          ? [
              `${entities - converted - failed} already have this shape. "--redo" also skips those that have changed since their conversion.`,
            ]
          : []),
        ...failures.map(({ path, message }) => style.paint('bad', style.safe(`${path}: ${message}`, 500))),
        failed > 0
          ? `${failed} failed. Fix the cause, and run this again.`
          : `No current state of "${type}" needs "upgrade" any more. Older backups and past states still do.`,
      ].join('\n'),
  },
  async run({ type, redo }, { node, signal, progress }) {
    const { host } = node.runtime
    const result: Migrated = { type, entities: 0, converted: 0, failed: 0, failures: [] }
    async function convert({ path, fault, needsConversion }: WalkedEntity): Promise<void> {
      try {
        if (fault !== undefined) throw Fault.from(fault)
        if (needsConversion !== true) return
        const request = { isRedo: redo, version: node.entityManager.register.get(type)?.definition.version }
        await retryOn(host.clock, () => refAt(host, path).startAsk(convertName, request, timeoutMs).promise, {
          signal,
        })
        result.converted++
      } catch (error) {
        if (!Fault.is(error) || error.code === 'service-unavailable') throw error
        if (result.failed++ < failuresListed) result.failures.push({ path, message: error.message })
      }
    }
    for await (const { entities, versions } of node.queries.walk({ type, ignoresConversions: redo })) {
      if (new Set([...versions, node.entityManager.register.get(type)?.definition.version]).size > 1)
        throw new Fault(
          'definition-differs',
          `Cannot migrate "${type}": the nodes have different versions of it`,
          {
            hint: 'Finish the release on all nodes first.',
          },
        )
      for (let from = 0; from < entities.length; from += convertedAtOnce) {
        signal.throwIfAborted()
        await Promise.all(entities.slice(from, from + convertedAtOnce).map(convert))
      }
      result.entities += entities.length
      progress?.(result.entities, 0)
    }
    return result
  },
})
