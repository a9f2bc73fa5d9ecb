// Console output for `drain`.
import { timeText } from '../../framework/format/units.ts'
import type { DrainResult, RemainingRoot, drain as command } from './drain.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

export const drain: ViewOf<typeof command> = {
  isNo: ({ staying }) => staying.some(({ fault }) => fault !== null),
  print(data, style) {
    const { status, roots, staying, uncopiedRoots } = data
    const more = roots - staying.length
    const name = style.safe(data.node, 120)
    if (data.number === 0 && status === 'up') return `${name} is away, and accepts roots when it returns.`
    if (data.number === 0)
      return `${name} is away. A drain ends the wait for it, and "mirrors" shows the new copies.`
    const left = `  ${style.characters.more} ${more} more; see them with "homes --node ${name}"`
    return [
      `${headOf(data, style)}; ${stockOf(data)}`,
      ...(status === 'up' && data.moved > 0 ? [] : staying.map((root) => `  ${stayingText(root, style)}`)),
      ...(more > 0 ? [style.paint('faint', left)] : []),
      ...(uncopiedRoots === undefined
        ? []
        : [
            style.paint(
              'warning',
              `Keep the journal of ${name}, because no other node has the records of these per-node actors: ${style.safe(uncopiedRoots.join(', '), 1_000)}`,
            ),
          ]),
    ].join('\n')
  },
}

function headOf({ node, status, moved, pausedMsMax }: DrainResult, style: Style): string {
  const name = style.safe(node, 120)
  const { ok, status: signs } = style.characters
  if (status !== 'draining') return `${style.paint('good', `${ok} ${status}`)}  ${name} accepts roots`
  const away = moved === 0 ? '' : `; ${moved} moved away, paused for ${timeText(pausedMsMax)} at most`
  return `${style.paint('warning', `${signs.stopping} draining`)}  ${name} accepts no new roots${away}`
}

/** `2 roots and 1 shard there`. */
function stockOf({ roots, shards, stoppedRoots = 0 }: DrainResult): string {
  const stopped =
    stoppedRoots === 0 ? '' : `; stopped actors that are not copied elsewhere yet: ${stoppedRoots}`
  return `${roots} root${roots === 1 ? '' : 's'} and ${shards} shard${shards === 1 ? '' : 's'} there${stopped}`
}

function stayingText({ path, to, fault }: RemainingRoot, style: Style): string {
  const shown = style.safe(path, 600)
  if (fault !== null)
    return `${shown}  ${style.paint('bad', style.safe(fault.code))}: ${style.safe(fault.message, 500)}`
  return to === null
    ? `${shown}  no eligible node`
    : `${shown}  ${style.characters.arrow} ${style.safe(to, 120)}`
}
