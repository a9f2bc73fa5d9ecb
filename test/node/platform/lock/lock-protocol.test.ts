// Tests mutual exclusion of the lock protocol under arbitrary interleavings and crashes.
import { expect, test } from 'vitest'
import { LockProtocol } from '../../../../node/platform/lock/lock-protocol.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import type { ClaimResult, LockFiles } from '../../../../node/platform/lock/lock-protocol.ts'
import type { Random } from '../../../../runtime/contracts/random.ts'

/** An in-memory folder whose operations the test schedules. */
class SteppedFolder {
  readonly files = new Map<string, string>()
  readonly waiting: { readonly pid: number; readonly go: () => void }[] = []
  readonly dead = new Set<number>()

  /** As one process sees it. */
  filesOf(pid: number): LockFiles {
    const { files } = this
    const step = <T>(act: () => T): Promise<T> => this.#step(pid, act)
    const give = (from: string, to: string): boolean => {
      const text = files.get(from)
      if (text !== undefined) files.set(to, text)
      return text !== undefined
    }
    return {
      make: (name, text) => step(() => void files.set(name, text)),
      read: (name) => step(() => files.get(name)),
      link: (from, to) => step(() => !files.has(to) && give(from, to)),
      rename: (from, to) => step(() => give(from, to) && files.delete(from)),
      unlink: (name) => step(() => void files.delete(name)),
      names: () => step(() => [...files.keys()]),
    }
  }

  /** The liveness check is also a scheduled step. */
  isRunning(asker: number, pid: number): Promise<boolean> {
    return this.#step(asker, () => !this.dead.has(pid))
  }

  /** Dead processes take no more steps. */
  #step<T>(pid: number, act: () => T): Promise<T> {
    return new Promise((resolve) => {
      if (!this.dead.has(pid)) this.waiting.push({ pid, go: () => resolve(act()) })
    })
  }

  kill(pid: number): void {
    this.dead.add(pid)
    for (let i = this.waiting.length - 1; i >= 0; i--) {
      if (this.waiting[i]!.pid === pid) this.waiting.splice(i, 1)
    }
  }
}

interface Run {
  readonly folder: SteppedFolder
  readonly random: Random
  /** Current lock holders. */
  readonly holders: Set<number>
  readonly results: ClaimResult[]
  /** Mutual exclusion violations. */
  readonly together: number[][]
  tokens: number
}

/** A process that repeatedly acquires and releases the lock. */
async function live(run: Run, pid: number, times: number): Promise<void> {
  const { folder, holders } = run
  for (let i = 0; i < times; i++) {
    const me = { pid, startTime: '1', bootId: '', token: `t${run.tokens++}` }
    const claim = new LockProtocol(folder.filesOf(pid), me, (other) => folder.isRunning(pid, other.pid))
    const result = await claim.acquire()
    if (folder.dead.has(pid)) return
    run.results.push(result)
    if (result.kind !== 'mine') continue
    holders.add(pid)
    if (holders.size > 1) run.together.push([...holders])
    await folder.isRunning(pid, pid)
    holders.delete(pid)
    await claim.release()
  }
}

async function play(seed: number): Promise<Run> {
  const random = seededRandom(seed)
  const folder = new SteppedFolder()
  const run: Run = { folder, random, holders: new Set(), results: [], together: [], tokens: 0 }
  folder.files.set('lock', JSON.stringify({ pid: 99, startTime: '1', bootId: '', token: 'first' }))
  if (seed % 3 === 0) folder.files.set('lock', 'torn')
  folder.dead.add(99)
  const processes = 2 + random.integer(4)
  for (let pid = 1; pid <= processes; pid++) live(run, pid, 3)
  let killed = 0
  let last = 0
  for (;;) {
    await new Promise((resolve) => setImmediate(resolve))
    const { waiting } = folder
    if (waiting.length === 0) return run
    // Often keep running one process, so that others fall far behind.
    const same = waiting.findIndex(({ pid }) => pid === last)
    const isSame = same !== -1 && random.integer(4) > 0
    const [next] = waiting.splice(isSame ? same : random.integer(waiting.length), 1)
    last = next!.pid
    const isDeath = killed < processes - 1 && random.integer(30) === 0
    // The step during the crash may or may not take effect.
    if (isDeath) {
      killed++
      run.holders.delete(last)
      folder.kill(last)
    }
    if (!isDeath || random.integer(2) === 0) next!.go()
  }
}

test('keeps mutual exclusion across thousands of interleavings with crashes', async () => {
  const kinds: Record<string, number> = {}
  for (let seed = 0; seed < 1_500; seed++) {
    const { results, folder, together } = await play(seed)
    expect([seed, together]).toEqual([seed, []])
    for (const { kind } of results) kinds[kind] = (kinds[kind] ?? 0) + 1
    const living = [...folder.files].filter(
      ([name, text]) => name !== 'lock' && !folder.dead.has(pidOf(text)),
    )
    expect(living).toEqual([])
  }
  expect(kinds['mine']).toBeGreaterThan(2_000)
  expect(kinds['held']).toBeGreaterThan(2_000)
  expect(kinds['busy'] ?? 0).toBeLessThan(10)
})

test('the next process acquires the lock after a crash at any step', async () => {
  for (let steps = 1; steps < 14; steps++) {
    const folder = new SteppedFolder()
    folder.files.set('lock', JSON.stringify({ pid: 99, startTime: '1', bootId: '', token: 'first' }))
    folder.dead.add(99)
    for (let pid = 1; pid <= 4; pid++) await claimFor(folder, pid, pid < 4 ? steps : Infinity)
    expect(pidOf(folder.files.get('lock')!)).toBe(4)
    expect([...folder.files.keys()]).toEqual(['lock'])
  }
})

test('gives up on an overlong chain of dead successors', async () => {
  const folder = new SteppedFolder()
  const name = (token: number): string =>
    JSON.stringify({ pid: 9, startTime: '', bootId: '', token: `${token}` })
  folder.dead.add(9)
  folder.files.set('lock', name(0))
  for (let i = 0; i < 100; i++) folder.files.set(`lock.after.${i}`, name(i + 1))
  expect(await claimFor(folder, 1, Infinity)).toEqual({ kind: 'busy' })
})

/** Runs one process until it has the lock or crashes after `steps`. */
async function claimFor(folder: SteppedFolder, pid: number, steps: number): Promise<unknown> {
  const me = { pid, startTime: '1', bootId: '', token: `p${pid}` }
  const claim = new LockProtocol(folder.filesOf(pid), me, (other) => folder.isRunning(pid, other.pid))
  let result: unknown
  claim.acquire().then((taken) => (result = taken))
  for (let done = 0; done < steps; done++) {
    await new Promise((resolve) => setImmediate(resolve))
    const next = folder.waiting.shift()
    if (next === undefined) break
    next.go()
  }
  if (steps < Infinity) folder.kill(pid)
  return result
}

function pidOf(text: string): number {
  return text === 'torn' ? 99 : (JSON.parse(text) as { pid: number }).pid
}
