// External observers are notified once and cannot fail actors.
import { describe, expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { endsOf, Family } from '../../supervisors/tree/fixtures.ts'

const temporary = { restart: 'temporary' } as const

describe('external observers', () => {
  test('are notified once, and never after unsubscribing', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(new Family().member(), 'ada')
    const heard: string[] = []
    ref.watch(() => heard.push('first'))
    const unwatch = ref.watch(() => heard.push('second'))
    const unwatchLate = ref.watch(() => heard.push('third'))
    unwatch()
    ref.kill()
    ref.stop()
    await node.settle()
    ref.stop()
    unwatchLate()
    await node.settle()
    expect(heard).toEqual(['first', 'third'])
  })

  test('can unsubscribe between the exit and its notification', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(new Family().member(), { name: 'ada', ...temporary })
    const heard: string[] = []
    const unwatch = ref.watch(() => heard.push('late'))
    ref.kill()
    unwatch()
    await node.settle()
    expect(heard).toEqual([])
  })

  test('that throw do not affect actors or other observers', async () => {
    await using node = await startTestNode()
    const ref = await node.spawn(new Family().member(), 'ada')
    const uncaught = process.listeners('uncaughtException')
    const thrown: unknown[] = []
    process.removeAllListeners('uncaughtException')
    process.on('uncaughtException', (error) => thrown.push(error.message))
    const ends = endsOf(node, 'ada')
    ref.watch(() => {
      throw new Error('the program’s own affair')
    })
    const bob = await node.spawn(new Family().member(), 'bob')
    ref.stop()
    await node.settle()
    process.removeAllListeners('uncaughtException')
    for (const hear of uncaught) process.on('uncaughtException', hear)
    expect(thrown).toEqual(['the program’s own affair'])
    expect(ends).toEqual({ ada: 'stopped' })
    expect(await bob.ask('value')).toBe(0)
  })
})
