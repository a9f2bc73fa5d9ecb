// A real debugger on `troupe dev` and on a worker thread, and variables from a file.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { connect } from 'troupe/client'
import { freePort } from '../../support/programs.ts'
import { scratchProject } from '../../support/project.ts'
import { adminToken } from '../../support/serve.ts'
import { ProgramRun } from '../program-run.ts'

const app = `import { defineApp, defineCommand, defineEntity, defineWorkflow } from 'troupe'
enum Name { App = 'demo' }
export const thing = defineEntity('thing', { state: () => ({}), on: { inHandler() { debugger; return 7 }, spin() { for (;;); } } })
const job = defineWorkflow('job', (flow) => flow.step('one', function inStep() { debugger }))
const go = defineCommand({ name: 'go', summary: 'Go.', role: 'public', run: async function inCommand(_, { node }) {
  debugger
  await node.entity(thing, 'a').ask('inHandler', undefined, { timeoutMs: 60_000 })
  await node.entity(job, crypto.randomUUID()).ask('start', undefined, { timeoutMs: 60_000 })
  return [process.env.WORD, process.env.KEPT]
} })
export const app = defineApp({ name: Name.App, entities: [thing, job], commands: [go] })`

/** Attaches to a process and its workers. A pause lasts until `paused` resolves. */
async function attach(url: string, paused: (functionName: string) => unknown) {
  const socket = new WebSocket(url)
  onTestFinished(() => socket.close())
  await once(socket, 'open')
  const open = new Set<number>()
  let lastId = 0
  function frame(method: string, params = {}) {
    open.add(++lastId)
    return JSON.stringify({ id: lastId, method, params })
  }
  const send = (message: string, sessionId?: string) =>
    socket.send(
      sessionId === undefined ? message : frame('NodeWorker.sendMessageToWorker', { sessionId, message }),
    )
  async function receive(text: string, sessionId?: string): Promise<void> {
    const { id, method, params } = JSON.parse(text)
    open.delete(id)
    if (method === 'NodeWorker.attachedToWorker') send(frame('Debugger.enable'), params.sessionId)
    if (method === 'NodeWorker.receivedMessageFromWorker') await receive(params.message, params.sessionId)
    if (method !== 'Debugger.paused') return
    await paused(params.callFrames[0].functionName)
    send(frame('Debugger.resume'), sessionId)
  }
  socket.addEventListener('message', ({ data }) => void receive(data))
  send(frame('NodeWorker.enable', { waitForDebuggerOnStart: false }))
  send(frame('Debugger.enable'))
  await expect.poll(() => open.size, { timeout: 60_000 }).toBe(0)
}

async function start(words: string[], env: Record<string, string>) {
  const project = scratchProject({
    'app.ts': app,
    '.env': '\uFEFFWORD=one\r\nKEPT=file\r\nTROUPE_APP=./app.ts\r\n',
  })
  const address = `127.0.0.1:${await freePort()}`
  const run = new ProgramRun([...words, '--http', address], { KEPT: 'shell', ...env }, project.folder)
  onTestFinished(async () => {
    run.child.kill()
    await run.ended
    project[Symbol.dispose]()
  })
  await run.until(/Listening/)
  const go = async () =>
    (
      await fetch(`http://${address}/api/v1/commands/go`, {
        method: 'POST',
        headers: { connection: 'close' },
      })
    ).json()
  return { project, run, go, address }
}

test('dev stops in a command, a handler and a step, also after a change of .env has reloaded it', async () => {
  const port = await freePort()
  const { project, run, go } = await start(['dev', '--inspect'], { NODE_OPTIONS: `--inspect-port=${port}` })
  async function expectStops(word: string) {
    const [target]: any = await (await fetch(`http://127.0.0.1:${port}/json`)).json()
    const stops: string[] = []
    await attach(target.webSocketDebuggerUrl, (name) => stops.push(name))
    expect(await go()).toEqual([word, 'shell'])
    await expect.poll(() => stops, { timeout: 60_000 }).toEqual(['inCommand', 'inHandler', 'inStep'])
  }
  await expectStops('one')
  project.write({ '.env': 'WORD=two\nTROUPE_APP=./app.ts' })
  await run.until(/Reloaded/)
  await expectStops('two')
})

test('dev reloads without a failure while it is paused at a breakpoint', async () => {
  const port = await freePort()
  const { project, run, go } = await start(['dev', '--inspect'], { NODE_OPTIONS: `--inspect-port=${port}` })
  let errors = ''
  run.child.stderr?.on('data', (chunk) => (errors += chunk))
  const [target]: any = await (await fetch(`http://127.0.0.1:${port}/json`)).json()
  await attach(target.webSocketDebuggerUrl, () => {
    project.write({ '.env': 'WORD=two\nTROUPE_APP=./app.ts' })
    return new Promise(() => {})
  })
  await expect(go()).rejects.toThrow('fetch failed')
  await run.until(/Reloaded/)
  expect(await go()).toEqual(['two', 'shell'])
  expect(errors).not.toContain('did not stop')
})

test('check gives the variables of --env-file to the app', async () => {
  using project = scratchProject({ 'app.ts': 'throw new Error(`saw ${process.env.WORD}`)', vars: 'WORD=one' })
  const run = new ProgramRun(['check', '--app', './app.ts', '--env-file', 'vars'], {}, project.folder)
  let errors = ''
  run.child.stderr?.on('data', (chunk) => (errors += chunk))
  await run.ended
  expect(errors).toContain('saw one')
})

test('serve reads --env-file; a worker at a breakpoint has not stalled, and one in an endless loop has', async () => {
  const words = ['serve', '--env-file', '.env', '--threads', '1', '--thread-stall', '1s']
  const { go, run, address } = await start(words, {
    NODE_OPTIONS: '--inspect=127.0.0.1:0',
    TROUPE_ADMIN_TOKEN: adminToken,
  })
  expect(await go()).toEqual(['one', 'shell'])
  let isHeld = false
  await attach(/ws:\S+/.exec(run.err)![0], async () => (isHeld = await sleep(2_500, true)))
  using client = connect(address, { token: adminToken })
  const ask = (message: string) => client.entity('thing', 'a').ask(message, undefined, { timeoutMs: 30_000 })
  expect([await ask('inHandler'), isHeld]).toEqual([7, true])
  await expect(ask('spin')).rejects.toMatchObject({ code: 'thread-lost' })
})
