// Tests the respawn, quarantine and strike policy for lost threads.
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { decideAfterLoss } from '../../../../node/hosting/thread-recovery/loss-policy.ts'
import type {
  LossDecision,
  LossFacts,
  LossRecord,
  LostRoot,
} from '../../../../node/hosting/thread-recovery/loss-policy.ts'

const blank: LossRecord = { losses: [], strikes: [] }
const root = (path: string, given: Partial<LostRoot> = {}): LostRoot => ({
  path,
  restart: 'permanent',
  isEnding: false,
  wasRunning: undefined,
  home: 'shared',
  record: blank,
  ...given,
})
const facts = (given: Partial<LossFacts> = {}): LossFacts => ({
  nowMs: 0,
  isBlameless: false,
  hasQuarantine: true,
  ...given,
})
const shown = (decided: readonly LossDecision[]): string =>
  decided.map((one) => `${one.path} ${one.act}${one.act === 'end' ? ` ${one.exit.cause}` : ''}`).join(', ')

describe('a first loss', () => {
  test('blames the last root of a shared thread that ran out of memory only once it has failed alone', () => {
    const decide = (home) => decideAfterLoss([root('p', { home })], facts({ isOutOfMemory: true }))[0]!
    expect([decide('shared').act, decide('shared').isBlamed]).toEqual(['quarantine', undefined])
    expect(decide('shared').record.strikes).toEqual([])
    expect(decide('quarantine').isBlamed).toBe(true)
  })

  test('respawns permanent and transient roots and ends the rest', () => {
    for (const isBlameless of [true, false])
      for (const hasQuarantine of [true, false])
        expect(
          shown(
            decideAfterLoss(
              [
                root('p'),
                root('t', { restart: 'transient' }),
                root('x', { restart: 'temporary' }),
                root('e', { isEnding: true }),
              ],
              facts({ isBlameless, hasQuarantine }),
            ),
          ),
        ).toBe('p respawn, t respawn, x end node-lost, e end stopped')
  })

  test('quarantines the running root and gives the others no strikes', () => {
    const decided = decideAfterLoss(
      [root('a', { wasRunning: false }), root('k', { wasRunning: true })],
      facts({ nowMs: 7 }),
    )
    expect(shown(decided)).toBe('a respawn, k quarantine')
    expect(decided.map(({ record }) => record.strikes)).toEqual([[], [7, 7]])
  })

  test('keeps dedicated and quarantined roots in their kind of thread', () => {
    expect(shown(decideAfterLoss([root('k', { wasRunning: true, home: 'dedicated' })], facts()))).toBe(
      'k respawn',
    )
    expect(
      shown(
        decideAfterLoss(
          [
            root('k', { wasRunning: false, home: 'quarantine' }),
            root('l', { wasRunning: true, home: 'quarantine' }),
          ],
          facts(),
        ),
      ),
    ).toBe('k quarantine, l quarantine')
  })

  test('is not recorded if the node caused it', () => {
    const decided = decideAfterLoss([root('k', { wasRunning: true })], facts({ isBlameless: true, nowMs: 9 }))
    expect(decided).toMatchObject([{ act: 'respawn', record: blank }])
  })
})

/** A model node that applies the decisions while one root keeps crashing its thread. */
class Story {
  nowMs = 0
  losses = 0
  readonly roots = new Map<string, LostRoot>()
  readonly #facts: Partial<LossFacts>

  constructor(names: readonly string[], given: Partial<LossFacts> = {}) {
    for (const name of names) this.roots.set(name, root(name))
    this.#facts = given
  }

  /** @param knows whether the running handler is known */
  kill(killer: string, knows: boolean): readonly LossDecision[] {
    const home = this.roots.get(killer)?.home
    const lost = [...this.roots.values()].filter((one) => one.home === home)
    this.losses++
    const decided = decideAfterLoss(
      lost.map((one) => ({ ...one, wasRunning: knows ? one.path === killer : undefined })),
      facts({ nowMs: this.nowMs, ...this.#facts }),
    )
    for (const one of decided) {
      if (one.act === 'end') this.roots.delete(one.path)
      else
        this.roots.set(
          one.path,
          root(one.path, { record: one.record, home: one.act === 'quarantine' ? 'quarantine' : 'shared' }),
        )
    }
    return decided
  }

  /** Returns the number of losses until the culprit is ended. */
  end(killer: string, knows: boolean, everyMs: number): number {
    while (this.roots.has(killer) && this.losses < 100) {
      this.kill(killer, knows)
      this.nowMs += everyMs
    }
    return this.losses
  }
}

const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `r${i}`)

describe('a root that kills its thread each time', () => {
  test('ends after two losses if its handler was observed, affecting the others once', () => {
    const story = new Story(names(10))
    expect(story.end('r3', true, 1_000)).toBe(2)
    expect(story.roots.size).toBe(9)
    expect([...story.roots.values()].every(({ record }) => record.losses.length === 1)).toBe(true)
  })

  test('is isolated by bisection if it was not observed', () => {
    for (const count of [1, 2, 3, 10, 100, 1_000]) {
      for (const index of [0, count >> 1, count - 1]) {
        const story = new Story(names(count))
        const losses = story.end(`r${index}`, false, 1_000)
        expect(losses).toBeLessThanOrEqual(Math.ceil(Math.log2(count)) + 4)
        expect(story.roots.size).toBe(count - 1)
      }
    }
  })

  test('ends along with the other roots of its thread if there is no quarantine', () => {
    const story = new Story(names(5), { hasQuarantine: false })
    expect(story.end('r0', false, 1_000)).toBe(4)
    expect(story.roots.size).toBe(0)
  })

  test('survives if it stays within the budget', () => {
    const story = new Story(names(5))
    expect(story.end('r0', true, 61_000)).toBe(100)
    expect(story.roots.size).toBe(5)
  })

  test('ends as failed, with a fault that says why', () => {
    const story = new Story(['k'])
    story.kill('k', true)
    expect(story.kill('k', true)).toMatchObject([
      { path: 'k', act: 'end', exit: { cause: 'failed', fault: { code: 'thread-killer' } } },
    ])
  })
})

test('each root gets one decision, idle roots survive, and histories stay bounded', () => {
  const kill = fc.record({ killer: fc.nat(5), everyMs: fc.integer({ min: 0, max: 30_000 }) })
  fc.assert(
    fc.property(fc.array(kill, { maxLength: 60 }), (kills) => {
      const story = new Story(names(6))
      const killers = new Set<string>()
      for (const { killer, everyMs } of kills) {
        const name = `r${killer}`
        if (!story.roots.has(name)) continue
        killers.add(name)
        const before = [...story.roots.values()].filter(
          ({ home }) => home === story.roots.get(name)?.home,
        ).length
        expect(story.kill(name, true)).toHaveLength(before)
        story.nowMs += everyMs
      }
      for (const path of names(6)) expect(story.roots.has(path) || killers.has(path)).toBe(true)
      for (const { record } of story.roots.values()) {
        expect(record.strikes.length).toBeLessThanOrEqual(4)
        expect(record.losses.length).toBeLessThanOrEqual(32)
      }
    }),
  )
})
