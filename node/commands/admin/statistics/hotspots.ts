// Selects the actors of a node that stand out in load, failures or memory since the previous reading.
import { describe } from '../../../../runtime/cell/diagnostics/inspect.ts'
import { TrafficMeter, countsOf } from './definition-traffic.ts'
import { outagesOf } from './definition-outages.ts'
import { estimateBytes } from '../../../../runtime/messaging/state-size.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { takeExhausted } from './exhausted-actors.ts'
import { threadTimeoutMs } from './node-query.ts'
import { hasUninterruptibleTask } from '../../../../runtime/handlers/activities.ts'
import type { DefinitionTraffic, Hotspot, HotspotQuery, Hotspots } from './statistics.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

/** Actors that a thread reports for each measure, such as mailbox length or state size. */
const hotspotsPerMeasureMax = 6
/** Pools that a thread reports as hotspots. */
const hotspotPoolsMax = 32
/** Time that a thread spends on estimating state sizes in one reading. */
const stateSizingMsMax = 2

interface Reading {
  handled: number
  cpuMs: number
  failures: number
  stateBytes: number
  /** `handled + failures` when the state was last measured. */
  sizedAt: number
  sizeDueMs: number
  sizingMs: number
}

const readings = new WeakMap<Cell, Reading>()

const measures: readonly ((cell: Cell, last: Reading) => number)[] = [
  (cell) => cell.waiting,
  (cell) => (stalledMs(cell) < (cell.definition.spec.stuckMs ?? 0) ? 0 : stalledMs(cell)),
  (cell, last) => failuresOf(cell) - last.failures,
  (cell, last) => cell.handled - last.handled,
  (cell, last) => cell.cpuMs - last.cpuMs,
  (_, last) => last.stateBytes - 65_536,
]

export const hotspotsProbe: Probe<
  HotspotQuery,
  {
    rows: Omit<Hotspot, 'thread'>[]
    exhausted: Hotspots['exhausted']
    traffic: Omit<DefinitionTraffic, 'thread'>[]
  }
> = {
  name: 'thread-hotspots',
  run({ runtime }, { include = [], exclude = [] }) {
    const prefixes = exclude.map((path) => `${path}/`)
    const isExcluded = (path: string): boolean =>
      exclude.includes(path) || prefixes.some((prefix) => path.startsWith(prefix))
    const cells: Cell[] = []
    const rootsWithTasks = new Set<Cell>()
    const visit = (parent: Cell): void => {
      for (let cell = parent.firstChild; cell !== undefined; cell = cell.next) {
        if (hasUninterruptibleTask(cell)) rootsWithTasks.add(rootOf(cell))
        if (isExcluded(cell.path)) continue
        if (cell.accepted > 0 || failuresOf(cell) > 0 || isPool(cell)) cells.push(cell)
        visit(cell)
      }
    }
    visit(runtime.guardian)
    const meter = TrafficMeter.of(runtime.host)
    meter.isExcluded = isExcluded
    runtime.host.operations.isExcluded = isExcluded
    for (const cell of cells) meter.count(cell)
    measureStates(cells, runtime.host.clock)
    const traffic = meter.read()
    const outages = outagesOf(runtime.host, cells, traffic)
    const selected = new Set([
      ...outages.keys(),
      ...include.flatMap((path) => runtime.cellAt(path) ?? []),
      ...cells.filter(isPool).slice(0, hotspotPoolsMax),
      ...measures.flatMap((measure) => largest(cells, measure)),
    ])
    for (const cell of cells)
      Object.assign(readingOf(cell), { handled: cell.handled, cpuMs: cell.cpuMs, failures: failuresOf(cell) })
    return {
      rows: [...selected].map((cell) => rowOf(cell, outages.get(cell) ?? 0, rootsWithTasks)),
      traffic,
      exhausted: takeExhausted(runtime.host).filter(({ path }) => !isExcluded(path)),
    }
  },
}

export async function nodeHotspots(
  node: CommandNode,
  input: HotspotQuery,
  signal: AbortSignal,
): Promise<Hotspots> {
  const { parts, silent } = await gather(node, hotspotsProbe, { input, signal, ms: threadTimeoutMs })
  const actors = parts.flatMap(({ slot, data }) =>
    data.rows.map((row) => Object.assign(row, { thread: slot })),
  )
  const traffic = parts.flatMap(({ slot, data }) =>
    data.traffic.map((row) => Object.assign(row, { thread: slot })),
  )
  const isEntity = (path: string): boolean =>
    node.entityManager.register.find(path.split('/', 2).join('/')) !== undefined
  const exhausted = parts.flatMap(({ data }) =>
    data.exhausted.map((row) => Object.assign(row, { isEntity: isEntity(row.path) })),
  )
  return { actors, traffic, exhausted, silentThreads: silent }
}

/** Measures the largest states, then the others in turn until the time is used up. */
function measureStates(cells: readonly Cell[], clock: Clock): void {
  const nowMs = clock.now()
  const changed = cells.filter((cell) => {
    const { sizedAt, sizeDueMs } = readingOf(cell)
    return sizedAt !== cell.handled + failuresOf(cell) && sizeDueMs <= nowMs
  })
  changed.sort((a, b) => readingOf(a).sizeDueMs - readingOf(b).sizeDueMs)
  const queue = [...new Set([...largest(changed, (_, last) => last.stateBytes), ...changed])]
  let spentMs = 0
  for (const [index, cell] of queue.entries()) {
    if (index >= 2 * hotspotsPerMeasureMax && spentMs > stateSizingMsMax) return
    const startMs = clock.now()
    const reading = readingOf(cell)
    reading.stateBytes = estimateBytes(cell.state)
    reading.sizedAt = cell.handled + failuresOf(cell)
    const tookMs = clock.now() - startMs
    // Listing the keys of a huge object is slow, so it is done less often. One slow reading may be preemption.
    reading.sizeDueMs = nowMs + 50 * Math.min(tookMs, reading.sizingMs)
    reading.sizingMs = tookMs
    spentMs += tookMs
  }
}

function largest(cells: readonly Cell[], measure: (cell: Cell, last: Reading) => number): Cell[] {
  const top: { cell: Cell; value: number }[] = []
  for (const cell of cells) {
    const value = measure(cell, readingOf(cell))
    if (value <= (top[hotspotsPerMeasureMax - 1]?.value ?? 0)) continue
    top.push({ cell, value })
    top.sort((a, b) => b.value - a.value)
    top.splice(hotspotsPerMeasureMax)
  }
  return top.map(({ cell }) => cell)
}

function rootOf(cell: Cell): Cell {
  return cell.parent?.parent === undefined ? cell : rootOf(cell.parent)
}

function rowOf(cell: Cell, outageMs: number, rootsWithTasks: ReadonlySet<Cell>): Omit<Hotspot, 'thread'> {
  const root = rootOf(cell)
  return {
    ...describe(cell),
    root: root.path,
    parent: root === cell ? null : (cell.parent?.path ?? null),
    isDurable: cell.definition.isDurable,
    isPool: isPool(cell),
    isDisposable: cell.definition.spec.isDisposable === true,
    hasResources: cell.definition.resources.length > 0,
    hasTasks: rootsWithTasks.has(root),
    stalledMs: stalledMs(cell),
    outageMs,
    stuckMs: cell.definition.spec.stuckMs ?? null,
    ...countsOf(cell),
    failedSender: cell.extrasIfAny?.lastFailedSender ?? null,
    faultCode: (cell.extrasIfAny?.lastRefusal ?? cell.extrasIfAny?.lastFault)?.code ?? null,
    lastFault: cell.extrasIfAny?.lastFault?.message.slice(0, 300) ?? null,
    stateBytes: readingOf(cell).stateBytes,
    senders: sendersOf(cell),
  }
}

function stalledMs({ isBusy, host, progressMs }: Cell): number {
  return isBusy && progressMs !== undefined ? Math.max(0, host.clock.now() - progressMs) : 0
}

function sendersOf(cell: Cell): Hotspot['senders'] {
  const messages = [cell.current ?? [], cell.waiting > 0 ? cell.mailbox.peek(32) : []].flat()
  const senders = []
  for (const [path, sent] of Map.groupBy(messages, ({ from }) => from?.path)) {
    if (path === undefined || path === cell.path) continue
    const isAsking = sent.some(({ origin }) => origin?.isAsk === true)
    senders.push({ path, share: sent.length / messages.length, isAsking })
  }
  return senders.toSorted((a, b) => b.share - a.share)
}

function readingOf(cell: Cell): Reading {
  let reading = readings.get(cell)
  if (reading === undefined) {
    reading = { handled: 0, cpuMs: 0, failures: 0, stateBytes: 0, sizedAt: -1, sizeDueMs: 0, sizingMs: 0 }
    readings.set(cell, reading)
  }
  return reading
}

function failuresOf({ extrasIfAny: extras }: Cell): number {
  return extras === undefined
    ? 0
    : extras.faults + (extras.deadIfAny?.get('handler-failed') ?? 0) + extras.restarts
}

function isPool(cell: Cell): boolean {
  return cell.definition.understands('poolStatus')
}
