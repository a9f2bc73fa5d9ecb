// Asks several actors and returns as soon as enough have replied.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { AskOptions, ProtocolShape, Ref, WithOptions } from '../../../runtime/definitions/actor.ts'

export interface QuorumOptions extends AskOptions {
  /** Replies needed; default a majority. */
  readonly quorum?: number
  /** Counts only deeply equal replies together. Default false. */
  readonly matching?: boolean
}

export interface QuorumReply<T = unknown> {
  readonly ref: Ref
  readonly reply: T
}

/**
 * Returns the replies that formed the quorum, in arrival order. The other asks continue. Repeated refs count once.
 * @throws {Fault} `quorum-invalid` · `quorum-unreached` as soon as a quorum is impossible; the outcome is unknown
 */
export async function askQuorum<P extends ProtocolShape<P>, K extends keyof P & string>(
  refs: readonly Ref<P>[],
  name: K,
  ...rest: WithOptions<Parameters<P[K]>, QuorumOptions>
): Promise<QuorumReply<ReturnType<P[K]>>[]> {
  const [payload, options = {}] = rest as unknown as [unknown, QuorumOptions?]
  const targets = [...new Map(refs.map((ref) => [ref.path, ref as unknown as Ref])).values()]
  const { quorum = Math.floor(targets.length / 2) + 1, matching = false, ...askOptions } = options
  if (!Number.isInteger(quorum) || quorum < 1 || quorum > targets.length) {
    throw new Fault(
      'quorum-invalid',
      `Cannot ask "${name}": a quorum of ${quorum} among ${targets.length} actors is impossible`,
      {
        hint: 'Use a whole number from 1 to the number of distinct actors.',
      },
    )
  }
  const { promise, resolve, reject } = Promise.withResolvers<QuorumReply[]>()
  const groups: QuorumReply[][] = []
  const failures: { path: string; code: string }[] = []
  let pending = targets.length
  let largest = 0
  const ask = async (ref: Ref): Promise<void> => {
    try {
      const reply = await ref.ask(name, payload, askOptions)
      const group = groups.find(([first]) => !matching || isDeepStrictEqual(first?.reply, reply)) ?? []
      if (group.length === 0) groups.push(group)
      group.push({ ref, reply })
      largest = Math.max(largest, group.length)
      if (group.length === quorum) resolve([...group])
    } catch (error) {
      failures.push({ path: ref.path, code: Fault.is(error) ? error.code : 'handler-failed' })
    }
    if (largest + --pending >= quorum) return
    const counts = `${quorum} of ${targets.length} replies are needed, but ${failures.length} failed and at most ${largest + pending} can count`
    reject(
      new Fault('quorum-unreached', `Cannot ask "${name}": ${counts}`, {
        hint: 'Check details.failures. Retry only if the message is idempotent.',
        details: { failures },
        outcome: 'unknown',
      }),
    )
  }
  for (const ref of targets) void ask(ref)
  return (await promise) as QuorumReply<ReturnType<P[K]>>[]
}
