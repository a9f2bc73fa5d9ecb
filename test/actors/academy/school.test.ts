// Several teachers on one server, and the academy in simulated time.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseLesson } from '../../../actors/academy/course/lesson.ts'
import { startTestNode } from '../../../scenarios/testing/index.ts'
import { eventually, lessonFile, password, startAcademy } from './support.ts'
import type { Service } from '../../../actors/academy/service/service.ts'
import type { Academy } from './support.ts'

let academy: Academy
beforeAll(async () => void (academy = await startAcademy()))
afterAll(() => academy.stop())

const denied = { code: 'owner-denied' }
const unknown = { code: 'lesson-unknown' }

async function openClass(letter: string) {
  const [name, pupilName] = [`Year 8 ${letter}`, `pupil-${letter}`]
  const teacher = academy.as(`teacher-${letter}`, 'teacher')
  const { code } = await teacher.call('academy class create', { name })
  const { token } = await academy.call('academy register', { name: pupilName, password, code })
  const pupil = await academy.player(pupilName, 'player')
  const ids = async (): Promise<string[]> => (await pupil.call('academy lessons')).map(({ id }: any) => id)
  const assign = (lessons: string) => teacher.call('academy class assign', { name, lessons })
  return { name, code, token, teacher, pupil, ids, assign }
}

test('each class has its own course, even if two lessons have one name', async () => {
  const [a, b] = [await openClass('a'), await openClass('b')]
  const standard = await b.ids()
  await a.teacher.call('academy lesson put', { lesson: 'exam', file: lessonFile })
  await academy.call('academy lesson put', { lesson: 'shared', file: lessonFile })
  expect([await a.ids(), await b.ids()]).toEqual([[...standard, 'exam'], standard])
  await expect(b.teacher.call('academy lesson file', { lesson: 'exam' })).rejects.toMatchObject(unknown)
  await expect(b.assign('exam')).rejects.toMatchObject(unknown)
  await expect(
    b.teacher.call('academy class assign', { name: a.name, lessons: 'none' }),
  ).rejects.toMatchObject(denied)
  for (const lesson of ['exam', 'exam.teacher-b'])
    await b.teacher.call('academy lesson put', { lesson, file: lessonFile.replace('Double it', 'Other') })
  const titles = [a, b].map(({ pupil }) => pupil.call('academy lesson show', { lesson: 'exam' }))
  expect(await Promise.all(titles)).toMatchObject([{ title: 'Double it' }, { title: 'Other' }])

  const answer = { lesson: 'print', code: "console.log('Hello, world')" }
  await b.pupil.call('academy lesson submit', answer)
  await b.assign('loops, shared exam')
  expect(await b.ids()).toEqual(['loops', 'shared', 'exam.teacher-b'])
  await expect(b.pupil.call('academy lesson submit', answer)).rejects.toMatchObject(unknown)
  expect((await b.pupil.deploy("function onStart() { say('hello') }")).grades).toEqual([])
  await b.assign('default')
  expect((await b.pupil.call('academy lessons'))[0]).toMatchObject({ id: 'print', isPassed: true })
  for (const command of ['academy scores', 'academy map']) {
    expect(JSON.stringify(await b.teacher.call(command))).toContain('pupil-b')
    expect(JSON.stringify(await a.teacher.call(command))).not.toContain('pupil-b')
  }
})

test('only an administrator finds an avatar by the path of its actor', async () => {
  const { pupil } = await openClass('paths')
  const [{ name }] = await pupil.call('avatar list')
  const { path } = await pupil.call('avatar show', { name })
  expect(await academy.call('avatar show', { name: path })).toMatchObject({ name })
  await expect(pupil.call('avatar show', { name: path })).rejects.toMatchObject({ code: 'avatar-unknown' })
})

test('a teacher manages their own pupils, and no staff', async () => {
  const [own, other] = [await openClass('c'), await openClass('d')]
  await academy.call('academy register', { name: 'head', password, code: own.code })
  await academy.call('user grant', { name: 'head', role: 'operate' })
  const name = 'pupil-c'
  const reset = { password: 'another long password' }
  const commands = { mute: { reason: 'noise' }, unmute: {}, 'pupil password': reset, 'pupil remove': {} }
  for (const [command, input] of Object.entries(commands)) {
    await expect(other.teacher.call(`academy ${command}`, { ...input, name })).rejects.toMatchObject(denied)
    await expect(own.teacher.call(`academy ${command}`, { ...input, name: 'head' })).rejects.toThrow('staff')
  }
  await own.teacher.call('academy pupil password', { name, ...reset })
  await expect(academy.call('academy lessons', {}, own.token)).rejects.toThrow(/token/i)
  expect(await academy.call('login', { name, ...reset })).toHaveProperty('token')
  await own.teacher.call('academy mute', { name, reason: 'noise' })
  await expect(own.pupil.type('say hi')).rejects.toThrow('muted')
  await own.teacher.call('academy unmute', { name })
  expect(await own.pupil.type('say hi')).toBe('You say: hi')
  await academy.call('academy mute', { name, reason: 'noise' })
  await expect(own.teacher.call('academy unmute', { name })).rejects.toMatchObject(denied)
  await own.teacher.call('academy pupil remove', { name })
  expect(await own.teacher.call('academy class show', { name: own.name })).toMatchObject([{ name: 'head' }])
  await expect(own.pupil.call('academy class join', { code: own.code })).rejects.toThrow('No class')
})

test('pupils meet only their class and their teacher, also through a character', async () => {
  const [own, other] = [await openClass('f'), await openClass('g')]
  const teacher = await academy.player('teacher-f', 'teacher')
  const mate = await academy.player('mate-f', 'player')
  await mate.call('academy class join', { code: own.code })
  const script = "function onHear({ from }) { say('I hear', from, 'among', look(1).avatars) }"
  const file = JSON.stringify({
    name: 'parrot',
    description: 'Red.',
    greeting: 'Hi',
    location: 'plaza',
    script,
  })
  await academy.call('academy entity put', { type: 'npc', name: 'parrot', file, shared: true })
  for (const line of ['north', 'south', 'take pebble', 'say hi']) await own.pupil.type(line)
  for (const listener of [teacher, mate])
    await eventually(async () => expect(await listener.log()).toMatch(/pupil-f says: hi[^]*I hear pupil-f/))
  expect(await mate.log()).not.toContain('pupil-g')
  expect(JSON.stringify(await academy.call('academy entity problems'))).toContain('the extra value 1')
  for (const stranger of [own.pupil, teacher]) {
    for (const line of ['tell pupil-g hi', 'give pupil-g pebble', 'offer pupil-g pebble gem', 'look pupil-g'])
      await expect(stranger.type(line)).rejects.toMatchObject({ code: 'avatar-unknown' })
    await expect(stranger.call('academy pay', { name: 'pupil-g', amount: 1 })).rejects.toMatchObject(denied)
  }
  const { log, type, call } = other.pupil
  const seen = [log(), type('look'), type('who'), call('avatar complete', { name: 'pupil-g', line: 'tell ' })]
  expect(JSON.stringify(await Promise.all(seen))).not.toContain('-f')
  expect(await own.pupil.type('give teacher-f pebble')).toContain('You give')
})

test('each class has its own items, which regrow, survive a reload and end with the class', async () => {
  await using node = await startTestNode({ apps: ['academy'] })
  const call = (command: string, input = {}, id?: string): Promise<any> =>
    node.apps.call(
      command,
      input,
      id === undefined ? {} : { caller: { id, kind: 'user', roles: ['player'] } },
    )
  const type = async (name: string, line: string) => (await call('avatar do', { name, line }, name)).text
  const put = (name: string, more = {}) => {
    const file = JSON.stringify({ name, description: 'Rare.', location: 'plaza', ...more })
    return call('academy entity put', { type: 'item', name, file, shared: true })
  }
  await put('fig', { regrowSeconds: 30 })
  const { items } = await call('academy audit')
  const names = ['one', 'two']
  for (const name of names) {
    await call('academy class join', { code: (await call('academy class create', { name })).code }, name)
    await call('avatar create', { name }, name)
  }
  await put('crown')
  for (const name of names) for (const line of ['take fig', 'take crown']) await type(name, line)
  await put('crown')
  await type('one', 'drop crown')
  expect(await type('one', 'look')).toContain('crown')
  expect(await type('two', 'look')).not.toMatch(/crown|fig/)
  await node.advance(32_000)
  for (const name of names) {
    expect(await type(name, 'look')).toContain('fig')
    await call('academy class remove', { name })
  }
  // The common crown, and the three items that are being carried.
  expect(await call('academy audit')).toMatchObject({ items: items + 4, lostItems: 0 })
})

test('a class of 0.2.0 keeps the lessons of that release, which a new class must choose', async () => {
  const { world } = (academy.node.apps.get('academy').state as Service).coordinator!
  await world.database.transact(() => {
    world.classes.put({ id: '7b', name: '7b', teacher: 'former', code: 'ABCDEFGH', isPaused: false })
    world.lessons.put({
      id: 'old',
      owner: 'author',
      source: 'api',
      spec: parseLesson('old', Buffer.from(lessonFile), ''),
    })
  })
  const fresh = await openClass('e')
  const standard = await fresh.ids()
  await fresh.teacher.call('academy lesson put', { lesson: 'new', file: lessonFile })
  await fresh.pupil.call('academy class join', { code: 'ABCDEFGH', leave: true })
  expect(await fresh.ids()).toEqual([...standard, 'old'])
})

test('a repeated key and a guessed code page in a world file get a message', async () => {
  const put = (file: unknown) =>
    academy.as('builder').call('academy entity put', { type: 'location', name: 'inn', file })
  await expect(put(`{ name: 'A', description: 'B', "name" /* : */: 'C' }`)).rejects.toThrow(
    '"name" appears twice',
  )
  await expect(put("{ name: 'A', description: 'B', exits: { out: 'plaza', Out: 'mine' } }")).rejects.toThrow(
    '"Out" appears twice',
  )
  const valid = "{ exits: { name: 'plaza' }, name: 'Café', description: 'name: { // x' }"
  expect((await put(valid)).warnings).toEqual([])
  await expect(put({ base64: Buffer.from(valid, 'latin1').toString('base64') })).rejects.toThrow('not UTF-8')
})

test("an imported avatar keeps its memory, and its timers follow the node's clock", async () => {
  await using node = await startTestNode({ apps: ['academy'] })
  const source =
    'function onStart() { memory.ticks = 0; every(60000) }\nfunction onTimer() { memory.ticks++ }'
  const file = JSON.stringify({
    format: 1,
    name: 'rover',
    language: 'javascript',
    source,
    memory: { ticks: 40 },
  })
  const show = () => node.apps.call('avatar show', { name: 'rover' })
  await node.apps.call('avatar import', { file })
  await node.advance(59_000)
  expect(await show()).toMatchObject({ memory: { ticks: 40 } })
  await node.advance(2_000)
  expect(await show()).toMatchObject({ memory: { ticks: 41 } })
  await node.apps.call('avatar deploy', { name: 'rover', code: source })
  expect(await show()).toMatchObject({ memory: { ticks: 0 } })
})
