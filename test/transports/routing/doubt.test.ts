// Tests of a doubt: where two runtimes each send a root's messages to the other, the guide is asked who is wrong.
import { expect, test } from 'vitest'
import { doubtTheWay } from '../../../transports/routing/doubt.ts'
import { Route } from '../../../transports/routing/route.ts'
import { RuntimeMesh } from './runtime-mesh.ts'
import type { Flushes } from '../../../transports/routing/flushes.ts'
import type { Resolver } from '../../../transports/routing/resolver.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { Link } from '../../../transports/link/link.ts'

const homeAt = (thread: number): Home => ({ top: 'top', thread, epoch: 7 })

interface Doubt {
  readonly road: Route
  readonly heard: unknown[]
  /** Of a guide that has not answered yet. */
  readonly answer: (home: Home | undefined) => void
}

/** This runtime is 1, and sends to 2. @param found what the guide answers at once, if it does */
function doubt(found?: { readonly home: Home | undefined }): Doubt {
  const road = new Route(homeAt(2))
  // What is not given here is not used.
  road.open({ thread: 2 } as unknown as Link)
  const heard: unknown[] = []
  const answers: ((home: Home | undefined) => void)[] = []
  const guide = {
    resolve: (_: string, answer: (typeof answers)[0]) =>
      found === undefined ? answers.push(answer) : answer(found.home),
  } as unknown as Resolver
  const flushes = {
    begin: (one: Route) => {
      heard.push('held')
      one.hold()
      one.flushId = 1
    },
    leave: () => heard.push('leave'),
  } as unknown as Flushes
  doubtTheWay({ guide, thread: 1 }, road, flushes, (home) => heard.push(['moved', home.thread]))
  return { road, heard, answer: (home) => answers[0]?.(home) }
}

test('one that lives elsewhere is sent to there', () => {
  expect(doubt({ home: homeAt(3) }).heard).toEqual([['moved', 3]])
})

test.each([
  ['nowhere', undefined],
  ['here', homeAt(1)],
])('the road to one that lives %s is left once all that was sent on it has arrived', (_, home) => {
  expect(doubt({ home }).heard).toEqual(['leave'])
  const { road, heard, answer } = doubt()
  answer(home)
  expect([heard, road.isLeaving]).toEqual([['held'], true])
})

test('nothing goes on where it may come back from while nobody knows yet who is wrong', () => {
  const { road, heard, answer } = doubt()
  expect([heard, road.isOpen]).toEqual([['held'], false])
  answer(homeAt(3))
  expect([heard, road.isLeaving]).toEqual([['held', ['moved', 3]], false])
})

test('a road that is over when the answer comes is left alone', () => {
  const { road, heard, answer } = doubt()
  road.isOver = true
  answer(undefined)
  expect([heard, road.isLeaving]).toEqual([['held'], false])
})

/** Each of the first three thinks that the next one has the root, which lives in the fourth; asked again, the guide knows. */
class Round extends RuntimeMesh {
  readonly #asked = new Set<number>()

  override homeFor(thread: number, path: string): Home | undefined {
    if (thread === 3 || this.#asked.has(thread)) return super.homeFor(thread, path)
    this.#asked.add(thread)
    return { top: path, thread: (thread + 1) % 3, epoch: 0 }
  }
}

test('what comes back to where it was sent on has gone round, and finds its way', async () => {
  const mesh = new Round(4)
  const log = await mesh.root(3, 'r')
  mesh.ref(0, 'r').tell('note', 1)
  mesh.ref(0, 'r').tell('note', 2)
  await mesh.settle()
  expect([log, mesh.dead(0), mesh.dead(1), mesh.dead(2)]).toEqual([[1, 2], [], [], []])
})
