// What a laptop's code can reach, and an operator's moves of an avatar to it.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { serveProcesses } from '../../support/serve.ts'
import { eventually, ticker } from './support.ts'

const start = (laptops) =>
  serveProcesses({
    count: 2,
    kinds: { n2: 'local' },
    apps: [join(import.meta.dirname, 'grades-app.ts')],
    config: { academy: { laptops } },
  })
const accessFindings = async (school) =>
  (await school.call('service check')).filter(({ check }) => check === 'access')

test('a confined laptop reaches no other app, and hosts the avatars that it admits', async () => {
  await using cluster = await start('confined')
  const [school, laptop] = cluster.nodes
  await expect(laptop.call('grades read')).rejects.toMatchObject({ code: 'message-denied' })
  expect(await accessFindings(school)).toEqual([])

  await school.call('avatar create', { name: 'scout' })
  await school.call('avatar deploy', { name: 'scout', code: ticker })
  const move = (to) => school.call('move', { actor: 'scout', to })
  await eventually(() => expect(move('n2')).rejects.toThrow('does not admit'))
  await school.call('academy node set', { name: 'n2', admits: 'everyone' })
  for (const node of ['n2', 'n1']) {
    expect(await move(node)).toMatchObject({ hasMoved: true, toNode: node })
    await eventually(async () =>
      expect(await school.call('avatar show', { name: 'scout' })).toMatchObject({ node, memory: { node } }),
    )
  }
  await expect(school.call('info', { actor: 'nobody' })).rejects.toMatchObject({ code: 'actor-unknown' })
})

test('the doctor names an open laptop', async () => {
  await using cluster = await start('open')
  const [school, laptop] = cluster.nodes
  expect(await laptop.call('grades read')).toBe('B')
  expect(await accessFindings(school)).toMatchObject([
    { message: expect.stringMatching(/n2 can reach the data of .*grades/) },
  ])
})
