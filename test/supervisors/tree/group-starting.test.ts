// Failures and stops during the start phase of a group restart.
import { describe, expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { at, endsOf, eventsOf, gate } from './fixtures.ts'
import { names, newsOf, onLife, spawnSiblings } from './siblings.ts'

describe('while siblings start', () => {
  test('a failed start halts the started siblings and restarts the group', async () => {
    await using node = await startTestNode()
    const failing = { starts: onLife(2, () => Promise.reject(new Error('not yet'))) }
    const family = await spawnSiblings(node, { strategy: 'one-for-all' }, { c: failing })
    at(node, 'p/d').tell('fail', 'first')
    await node.settle()
    expect(newsOf(family)).toBe('-d! -c -b -a +a +b +c -b -a +a +b +c +d')
    expect(node.operator.supervisionStatus(node.runtime.cellAt('p/a')!)).toMatchObject({ spent: 2 })
  })

  test('a synchronous start failure blocks later siblings until the supervisor decides', async () => {
    await using node = await startTestNode()
    const throwing = onLife(2, () => {
      throw new Error('not yet')
    })
    const family = await spawnSiblings(node, { strategy: 'rest-for-one' }, { c: { starts: throwing } })
    at(node, 'p/b').tell('fail', 'first')
    await node.settle()
    expect(newsOf(family)).toBe('-b! -d -c +b +c +c +d')
  })

  test('a sibling stopped before its turn does not start', async () => {
    await using node = await startTestNode()
    const slow = { starts: onLife(2, () => gate('begin-stop').promise) }
    const family = await spawnSiblings(node, { strategy: 'one-for-all' }, { a: slow })
    at(node, 'p/d').tell('fail', 'first')
    await node.settle()
    expect(newsOf(family)).toBe('-d! -c -b -a +a')
    at(node, 'p/b').stop()
    gate('begin-stop').resolve()
    await node.settle()
    expect(newsOf(family)).toBe('+c +d')
    expect(node.find('p/b')).toBeUndefined()
  })

  test('a failure of a started sibling joins the restart', async () => {
    await using node = await startTestNode()
    const slow = { starts: onLife(2, () => gate('begin-member').promise) }
    const family = await spawnSiblings(node, { strategy: 'one-for-all' }, { c: slow })
    at(node, 'p/d').tell('fail', 'first')
    await node.settle()
    expect(newsOf(family)).toBe('-d! -c -b -a +a +b +c')
    at(node, 'p/a').tell('fail', 'second')
    await node.settle()
    expect(family.news()).toBe('')
    gate('begin-member').resolve()
    await node.settle()
    expect(newsOf(family)).toBe('-a! -c -b +a +b +c +d')
  })

  test('a failure outside the group halts it again', async () => {
    await using node = await startTestNode()
    const slow = { starts: onLife(2, () => gate('begin-outsider').promise) }
    const family = await spawnSiblings(node, { strategy: 'rest-for-one' }, { c: slow })
    at(node, 'p/b').tell('fail', 'first')
    await node.settle()
    at(node, 'p/a').tell('fail', 'second')
    await node.settle()
    expect(newsOf(family)).toBe('-b! -d -c +b +c')
    gate('begin-outsider').resolve()
    await node.settle()
    expect(newsOf(family)).toBe('-a! -c -b +a +b +c +d')
  })

  test('exhausting the budget stops all in reverse and fails the parent', async () => {
    await using node = await startTestNode()
    let lives = 0
    const hopeless = {
      starts: () => {
        if (++lives > 1 && lives <= 4) throw new Error('not for this parent')
      },
    }
    const family = await spawnSiblings(node, { strategy: 'one-for-all', intensity: 3 }, { c: hopeless })
    const ends = endsOf(node, 'p/a', 'p/b', 'p/c', 'p/d')
    const events = eventsOf(node)
    at(node, 'p/a').tell('fail', 'first')
    await node.settle()
    const first = events.take().split(', ')
    expect(first.filter((line) => line === 'failed p/c')).toHaveLength(3)
    expect(first).toContain('escalated p')
    expect(ends['p/c']).toBe('failed restarts-exhausted')
    expect(ends['p/d']).toBe('stopped')
    expect(family.news()).toContain('-p/b stopped -p/a stopped -p failed +p +p/a +p/b +p/c +p/d')
  })

  test("a parent's stop waits for the current start, then stops the started siblings", async () => {
    await using node = await startTestNode()
    const slow = { starts: onLife(2, () => gate('begin-parent').promise) }
    const family = await spawnSiblings(node, { strategy: 'one-for-all' }, { c: slow })
    at(node, 'p/a').tell('fail', 'first')
    await node.settle()
    family.news()
    at(node, 'p').stop()
    await node.settle()
    gate('begin-parent').resolve()
    await node.settle()
    expect(newsOf(family)).toBe('-c -b -a -p')
    expect(node.find('p')).toBeUndefined()
  })
})

test('a manual restart affects only one child', async () => {
  await using node = await startTestNode()
  const family = await spawnSiblings(node, { strategy: 'one-for-all' })
  node.operator.restart(node.runtime.cellAt('p/b')!)
  await node.settle()
  expect(newsOf(family)).toBe('-b +b')
  expect(node.operator.supervisionStatus(node.runtime.cellAt('p/b')!)).toMatchObject({ spent: 0 })
})

test('failures of all siblings at once are each decided once', async () => {
  await using node = await startTestNode()
  const family = await spawnSiblings(node, { strategy: 'one-for-all' })
  const events = eventsOf(node)
  for (const name of names) at(node, `p/${name}`).tell('fail', 'together')
  await node.settle()
  const kinds = events.take()
  const spent = node.operator.supervisionStatus(node.runtime.cellAt('p/a')!)!.spent
  expect(kinds.match(/failed p/g)).toHaveLength(spent)
  expect(await Promise.all(names.map((name) => at(node, `p/${name}`).ask('value')))).toEqual([0, 0, 0, 0])
  expect(newsOf(family).endsWith('+a +b +c +d')).toBe(true)
})
