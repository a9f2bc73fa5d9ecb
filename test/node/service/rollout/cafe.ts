// An app in two releases, which CAFE_RELEASE selects. The second adds a handler, a command, a read and another script.
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { defineApp, defineCommand, defineEntity, defineRead, defineWorkflow, param, topic } from 'troupe'
import { anything } from '../../../support/schemas.ts'

const { CAFE_RELEASE: release, CAFE_FOLDER: folder } = process.env
const isSecond = release === '2'
const stamp = ({ state }) => ++state.stamps

const card = defineEntity('card', {
  state: () => ({ stamps: 0 }),
  view: ({ stamps }) => stamps,
  on: {
    stamp,
    stamps: ({ state }) => state.stamps,
    ...(isSecond && { stampGold: stamp, stampSecret: stamp }),
  },
})

const oven = defineEntity('oven', {
  state: () => ({}),
  on: {
    bake: (_, ms) => sleep(ms, 'baked'),
    async *narrate(_, count) {
      for (let word = 0; word < count; word++) yield await sleep(20, word)
    },
  },
})

const table = defineEntity('table', {
  state: () => ({}),
  connections: {},
  accepts: { say: anything, ...(isSecond && { toast: anything }) },
  on: {
    say: (self, text) => self.broadcast(text),
    ponder: (_, ms) => sleep(ms),
    ...(isSecond && { toast: (self, text) => self.broadcast(text), whisper() {} }),
  },
})

const order = defineWorkflow('order', async (flow) => {
  for (const step of ['grind', 'brew', 'serve'])
    await flow.step(step, async () => {
      appendFileSync(`${folder}/steps`, `${flow.id} ${step}\n`)
      await sleep(1_500)
    })
})

const command = (name, run, role = 'public') =>
  defineCommand({ name, summary: 'For the test.', role, parameters: { key: param.text('a key') }, run })

export const app = defineApp({
  name: 'cafe',
  entities: [card, oven, table, order],
  web: { dir: pathToFileURL(`${folder}/web-${release}/`) },
  access: {
    card: { role: 'public', messages: isSecond ? ['stamp', 'stampGold'] : ['stamp'], watch: true },
    table: { role: 'public', presence: true, messages: isSecond ? ['say', 'toast'] : ['say'] },
  },
  commands: [
    command('visit', ({ key }, { node }) => node.entity(card, key).ask(isSecond ? 'stampGold' : 'stamp')),
    command('announce', ({ key }, { node }) => topic('news').publish(node, key)),
    ...(isSecond
      ? [
          command('greet', ({ key }) => `Hello, ${key}`),
          command('audit cafe', () => 'private', 'admin'),
          defineRead({
            name: 'menu',
            summary: 'For the test.',
            role: 'public',
            parameters: {},
            run: () => ['tea'],
          }),
        ]
      : []),
  ],
})
