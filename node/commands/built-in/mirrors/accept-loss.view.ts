// Console output for `accept-loss`.
import type { acceptLoss as command } from './accept-loss.ts'
import type { ViewOf } from '../../framework/define.ts'

export const acceptLoss: ViewOf<typeof command> = {
  print(
    {
      holder,
      roots,
      shards,
      actors,
      hasMoreActors,
      transactions = [],
      returnsTo = [],
      isAccepted,
      waitingFor,
    },
    style,
  ) {
    const name = style.safe(holder, 120)
    const counts = `roots: ${roots}, shards: ${shards}`
    const others = waitingFor.filter((node) => node !== holder)
    const rest = [
      ...(others.length === 0 ? [] : [`Records are waiting for ${others.join(', ')}.`]),
      ...(actors.length === 0 ? [] : ['Affected:', ...actors.map((path) => `  ${style.safe(path, 600)}`)]),
      ...(hasMoreActors ? ['  and more'] : []),
      ...transactions.map(({ id, entity, decider }) =>
        style.safe(`Transaction ${id} may be split: ${entity} waits for the decision of ${decider}.`, 1_400),
      ),
      ...returnsTo.map(({ kind, at }) =>
        at === null
          ? `${style.safe(kind, 600)} starts empty: no live node has a copy.`
          : `${style.safe(kind, 600)} returns to ${at} or earlier: no live node has a later write.`,
      ),
      ...(shards === 0
        ? []
        : [`Entities of which only ${name} has a copy cannot be listed, and start empty.`]),
    ]
      .map((line) => `\n${line}`)
      .join('')
    const advice = `Restore first: if your backup has a newer journal of ${name}, start a node of that name with it. After --confirm, its records no longer count.`
    if (roots + shards === 0) return `Nothing is waiting for ${name}.${rest}`
    if (isAccepted) return `Gave up the records on ${name} (${counts}).${rest}`
    return `Waiting for ${name} (${counts}). Add --confirm to give up its records.\n${style.paint('warning', advice)}${rest}`
  },
}
