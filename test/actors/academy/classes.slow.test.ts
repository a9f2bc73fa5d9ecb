// A teacher's class: join codes, lessons from files, live progress, pausing and export.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { eventually, lessonFile, password, startAcademy, ticker } from './support.ts'
import type { Academy } from './support.ts'

const data = mkdtempSync(join(tmpdir(), 'troupe-class-'))
let academy: Academy
beforeAll(async () => void (academy = await startAcademy({ registration: 'closed' }, { data })))
afterAll(async () => {
  await academy.stop()
  rmSync(data, { recursive: true, force: true })
})

test('a teacher follows, pauses and exports only their own class', async () => {
  const teacher = academy.as('teach', 'teacher')
  const { code } = await teacher.call('academy class create', { name: '7b' })
  await expect(
    academy.call('academy register', { name: 'ann', password, code: 'WRONG' }),
  ).rejects.toMatchObject({ code: 'class-unknown' })
  await academy.call('academy register', { name: 'ann', password, code: ` ${code.toLowerCase()} ` })
  const [ann, outsider] = [await academy.player('ann', 'player'), await academy.player('outsider', 'player')]
  for (let time = 0; time < 2; time++)
    await ann.call('academy lesson submit', { lesson: 'print', code: "console.log('Hello, world')" })
  expect((await ann.call('academy account')).balance).toBe(110)
  await ann.call('academy lesson submit', { lesson: 'variables', code: 'console.log(aples)\nlet apples' })
  await ann.call('academy lesson save', { lesson: 'variables', code: '// thinking' })
  expect((await ann.call('academy lesson show', { lesson: 'variables' })).code).toBe('// thinking')
  expect(await teacher.call('academy class show', { name: '7B' })).toMatchObject([
    {
      name: 'ann',
      passed: 1,
      lesson: 'variables',
      code: '// thinking',
      error: expect.stringContaining('Did you mean apples?'),
    },
  ])
  const { csv } = await teacher.call('academy class export', { name: '7b' })
  expect(parse(csv, { bom: true, columns: true })).toMatchObject([
    { learner: 'ann', print: 'passed', variables: 'started', text: '' },
  ])
  await expect(
    academy.as('rival', 'teacher').call('academy class show', { name: '7b' }),
  ).rejects.toMatchObject({ code: 'owner-denied' })

  const other = await teacher.call('academy class create', { name: '8a' })
  await expect(ann.call('academy class join', { code: other.code })).rejects.toMatchObject({
    code: 'class-joined',
  })

  for (const user of [ann, outsider]) await user.deploy(ticker)
  await teacher.call('academy class pause', { name: '7b' })
  await ann.call('avatar resume', { name: 'ann' })
  const ticksOf = async (user: typeof ann) => (await user.show()).memory.ticks ?? 0
  const [paused, running] = [await ticksOf(ann), await ticksOf(outsider)]
  await eventually(async () => expect(await ticksOf(outsider)).toBeGreaterThan(running + 2))
  expect(await ticksOf(ann)).toBe(paused)
  await teacher.call('academy class resume', { name: '7b' })
  await eventually(async () => expect(await ticksOf(ann)).toBeGreaterThan(paused))
  for (const name of ['ann', 'outsider']) await academy.call('avatar pause', { name })
})

test('a lesson file reloads, and a bad one leaves the last good version', async () => {
  const file = join(data, 'apps/academy/entities/lessons/double.yaml')
  const learner = academy.as('bo', 'player')
  const show = () => learner.call('academy lesson show', { lesson: 'double' })
  writeFileSync(file, lessonFile)
  expect(await eventually(show)).toEqual({
    id: 'double',
    title: 'Double it',
    text: expect.any(String),
    hints: [],
    starter: '',
    code: '',
  })
  writeFileSync(file, lessonFile.replace('Double it', 'Changed').replace('n * 2', 'n'))
  await eventually(async () =>
    expect(await academy.call('academy entity problems')).toEqual([
      expect.stringContaining('lessons/double.yaml: "solution" does not pass'),
    ]),
  )
  expect((await show()).title).toBe('Double it')
  expect(
    await learner.call('academy lesson submit', { lesson: 'double', code: 'const double = (n) => n + n' }),
  ).toMatchObject({ isPassed: true })
  rmSync(file)
  await eventually(() => expect(show()).rejects.toMatchObject({ code: 'lesson-unknown' }))
})

test('a built-in lesson can be copied as a file, but only an administrator replaces it', async () => {
  const teacher = academy.as('writer', 'teacher')
  const { file } = await teacher.call('academy lesson file', { lesson: 'loops' })
  expect(await teacher.call('academy lesson put', { lesson: 'more-loops', file })).toEqual({
    id: 'more-loops',
  })
  await expect(teacher.call('academy lesson put', { lesson: 'loops', file })).rejects.toMatchObject({
    code: 'owner-denied',
  })
  await expect(academy.as('bo', 'player').call('academy lesson file', { lesson: 'loops' })).rejects.toThrow(
    'teacher',
  )
})

test('the migration lesson needs a real journey, and drafts count as storage', async () => {
  const learner = academy.as('cy', 'player')
  const code =
    'function onStart() { memory.nodes = [look().node] }\nfunction onArrive({ node }) { memory.nodes.push(node) }'
  expect(await learner.call('academy lesson submit', { lesson: 'migration', code })).toMatchObject({
    isPassed: false,
    feedback: expect.stringContaining('only one node'),
  })
  await eventually(async () =>
    expect(await learner.call('academy usage')).toMatchObject([{ storageBytes: code.length }]),
  )
})

test('an exported avatar continues in another academy with its memory', async () => {
  const owner = await academy.player('rover', 'player')
  await owner.deploy('function onStart() { memory.starts = (memory.starts ?? 0) + 1 }')
  const file = JSON.stringify(await owner.call('avatar export', { name: 'rover' }))
  const offline = await startAcademy()
  try {
    await offline.as('rover').call('avatar import', { file })
    expect((await offline.as('rover').show()).memory).toEqual({ starts: 1 })
  } finally {
    await offline.stop()
  }
  await expect(owner.call('avatar import', { file })).rejects.toMatchObject({ code: 'avatar-exists' })
})
