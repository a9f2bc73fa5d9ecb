// Folds the repetitions of an event into one line, which is true of every one of them.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { handledText } from './history.ts'
import { messageKey } from './recording.ts'
import type { Change } from './fields.ts'
import type { HistoryLine } from './history.ts'
import type { Handled } from './recording.ts'

const foldedFrom = 3

/** No fold reaches across a line that must stay, or across another change of the same actor. */
export function folded(lines: readonly HistoryLine[], isKept: (line: HistoryLine) => boolean): HistoryLine[] {
  const groups: HistoryLine[][] = []
  const open = new Map<string, HistoryLine[]>()
  for (const line of lines) {
    if (isKept(line)) open.clear()
    if (handledOf(line)?.isLost === true) {
      groups.push([line])
      continue
    }
    const shape = shapeOf(line)
    const group = open.get(shape)
    const [last, next] = [handledOf(group?.at(-1)), handledOf(line)]
    if (group !== undefined && (next?.changes.length === 0 || last?.stateAfter === next?.stateBefore))
      group.push(line)
    else {
      const own = [line]
      groups.push(own)
      if (!isKept(line)) open.set(shape, own)
    }
  }
  return groups.flatMap(foldedGroup).toSorted((a, b) => a.atMs - b.atMs || a.logged - b.logged)
}

function handledOf(line: HistoryLine | undefined): Handled | undefined {
  return line?.source !== undefined && 'changes' in line.source ? line.source : undefined
}

/** Lines have the same shape if only the values in their changes of state, or the due time of a timer, differ. */
function shapeOf(line: HistoryLine): string {
  const one = handledOf(line)
  if (line.source === undefined || !('payload' in line.source)) return withoutDueTime(line.text)
  if (one === undefined) return `${messageKey(line.source)} ${line.text}`
  const changes = one.changes.map(({ field, place }) => ({ field, place, before: '', after: '' }))
  return `${messageKey(one)} ${one.node} ${handledText({ ...one, changes })}`
}

function withoutDueTime(text: string): string {
  return text.replace(/^(\S+ sets timer ".*") for \S+$/, '$1')
}

function foldedGroup(group: readonly HistoryLine[]): HistoryLine[] {
  const [first, last] = [group[0], group.at(-1)]
  if (group.length < foldedFrom || first === undefined || last === undefined) return [...group]
  const [from, to] = [handledOf(first), handledOf(last)]
  const overall = (change: Change): Change => ({
    ...change,
    after: to?.changes.find(({ field }) => field === change.field)?.after,
  })
  const text =
    from === undefined
      ? withoutDueTime(first.text)
      : escapeText(`[${from.node}] ${handledText({ ...from, changes: from.changes.map(overall) })}`, 2_000)
  return [{ ...first, text: `${group.length} times until ${Math.round(last.atMs)} ms: ${text}` }]
}
