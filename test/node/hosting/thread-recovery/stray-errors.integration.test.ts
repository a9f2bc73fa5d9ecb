// A stray error costs the actor that made it, and not its neighbours.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

const actors = new URL('stray-actors.ts', import.meta.url).href

/** The test runner has its own handling of errors, and is not on the main thread. */
function printedBy(options: object, body: string): string {
  const program = `
    import { mkdtempDisposableSync } from 'node:fs'
    import { tmpdir } from 'node:os'
    import { setTimeout } from 'node:timers/promises'
    import { startNode, workflowResult } from '${new URL('../../../../index.ts', import.meta.url).href}'
    import { careless, room, trip } from '${actors}'
    using folder = mkdtempDisposableSync(tmpdir() + '/troupe-')
    const options = { load: ['${actors}'], journal: folder.path, log: false, threadStallMs: 60_000 }
    await using node = await startNode({ ...options, ...${JSON.stringify(options)} })
    const join = () => node.entity(room, 'lobby').ask('join', undefined, { timeoutMs: 30_000 })
    await join()
    ${body}`
  return execFileSync(process.execPath, ['--input-type=module', '-e', program], {
    encoding: 'utf8',
    timeout: 120_000,
  })
}

test.each([0, 1])(
  'with %i threads, a rejection restarts its actor and leaves a workflow running',
  (threads) => {
    const body = `
    for (const message of ${threads} === 0 ? ['rejectAsync'] : ['rejectAsync', 'rejectSync']) {
      const actor = node.entity(careless, message)
      await actor.ask('count')
      do await actor.ask(message).then(() => setTimeout(100))
      while ((await actor.ask('count')) !== 1)
    }
    await node.entity(trip, 't').ask('start')
    console.log(await workflowResult(node.entity(trip, 't')), String(await join()))`
    expect(printedBy({ threads }, body)).toBe('no hotel 2\n')
  },
)

test.each(['exit', 'spin'])('an entity that ends its thread by %s is named and isolated', (message) => {
  const body = `
    const seen = []
    let losses = 0
    node.runtime.host.events.follow(({ kind, subject }) => {
      if (kind === 'thread-lost') losses++
      if (kind === 'log' || kind === 'failed') seen.push(subject.path)
    })
    for (const round of [1, 2]) {
      node.entity(careless, 'k').tell('${message}')
      while (losses < round) await setTimeout(20)
      seen.push(await join())
    }
    console.log(String(seen))`
  const options = { threads: 1, ...(message === 'spin' && { threadStallMs: 1_000 }) }
  expect(printedBy(options, body)).toBe('careless/k,1,careless/k,2\n')
})

test.each([0, 1])('with %i threads, a throwing callback restarts only its actor', (threads) => {
  const body = `
    const actor = await node.spawn(careless)
    await actor.ask('count')
    await actor.ask('throwLater')
    while ((await actor.ask('count')) !== 1) await setTimeout(20)
    console.log(await actor.ask('awaitThrow').catch(({ code }) => code), String([await actor.ask('count'), await join()]))`
  expect(printedBy({ threads }, body)).toBe('handler-failed 1,2\n')
})

test.each([
  ['throwLaterSync', 0],
  ['throwLaterSync', 1],
  ['throwAfterRestart', 1],
  ['throwAfterDown', 0],
])('the callback of %s restarts only its actor, with %i threads', (message, threads) => {
  const body = `
    const actor = await node.spawn(careless)
    await actor.ask('count')
    await actor.ask('${message}')
    while ((await actor.ask('count')) !== 1) await setTimeout(20)
    console.log(String(await join()))`
  expect(printedBy({ threads }, body)).toBe('2\n')
})

test.each([0, 1])('in thread %i, a stray error fails its own incarnation, at once', (thread) => {
  const body = `
    const spawn = () => node.spawn(careless, { place: { thread: ${thread} }, directives: [{ code: 'sold-out', directive: 'restart' }] })
    const [queued, burst, caller, mover] = await Promise.all([spawn(), spawn(), spawn(), spawn()])
    for (const message of ['count', 'rejectAndWait']) queued.tell(message)
    const count = await queued.ask('count')
    await burst.ask('throwThrice').catch(() => {})
    await caller.ask('askCarelessly', await node.spawn(careless, { place: { near: caller } }))
    await mover.ask('throwOnAbort')
    await node.move(mover, { thread: ${1 - thread} })
    await setTimeout(100)
    const restarts = await Promise.all([burst, caller, mover].map((ref) => ref.ask('restarts')))
    console.log(String([count, restarts, await join()]))`
  expect(printedBy({ threads: 1 }, body)).toBe('1,1,1,0,2\n')
})

test("a stopped actor's callback and the host's own still end their threads", () => {
  const body = `
    await (await node.spawn(careless)).ask('stopAndThrow')
    while (node.coordinator.workerPool.replaced === 0) await setTimeout(20)
    setImmediate(() => { throw new Error(['from', 'the', 'host'].join(' ')) })`
  expect(() => printedBy({ threads: 1 }, body)).toThrow('from the host')
})
