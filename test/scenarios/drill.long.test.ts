// The shipped drill on three hosts beside live traffic, followed in Chromium. A second run is killed in the middle.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectClient } from 'troupe/client'
import { expect, test } from 'vitest'
import { Namespaces } from '../../scenarios/chaos/hosts/namespaces.ts'
import { webFolder } from '../../node/inspector/web-build.ts'
import { hasChromium, openInspector } from '../support/browser.ts'
import { freePort, sourceNodeOptions } from '../support/programs.ts'
import { adminToken, troupeArgs } from '../support/serve.ts'
import { requireNamespaces } from './chaos/in-namespaces.ts'

const patient = { timeout: 120_000, interval: 50 }
const scriptHost = 4
const keys = 40

const appSource = `import { defineApp, defineEntity } from 'troupe'
export { guest } from 'troupe/chaos'
const tank = defineEntity('tank', {
  state: () => ({ ids: [] }),
  on: { add: ({ state }, id) => void state.ids.push(id), ids: ({ state }) => [...state.ids] },
})
export const app = defineApp({ name: 'farm', entities: [tank] })`

/** Forwards a loopback port to the same port of the first host, through a Unix socket. */
function forwardPort(net: Namespaces, port: number): Disposable {
  const path = join(net.record.folder, 'http')
  const inner = `net.createServer((s) => stream.pipeline(s, net.connect(${port}, '127.0.0.1'), s, () => {})).listen(process.argv[1])`
  net.run(1, ['-e', inner, path])
  const server = createServer((socket) => pipeline(socket, connect(path), socket, () => {}))
  server.listen(port, '127.0.0.1')
  return { [Symbol.dispose]: () => void server.close() }
}

async function startHosts(net: Namespaces, port: number) {
  const at = (name: string) => join(net.record.folder, name)
  writeFileSync(at('pass'), 'a passphrase for this test\n', { mode: 0o600 })
  writeFileSync(at('app.mjs'), appSource)
  const troupe = (host: number, ...words: string[]) => {
    const variables = {
      TROUPE_ADMIN_TOKEN: adminToken,
      TMPDIR: net.record.folder,
      NODE_OPTIONS: sourceNodeOptions,
    }
    const child = net.run(host, [...troupeArgs, ...words, `--passphrase-file=${at('pass')}`], variables)
    const run = { child, stdout: '', output: '', ended: once(child, 'close') }
    child.stdout.on('data', (text) => (run.stdout += text))
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (run.output += text))
    return run
  }
  const finish = async (run: ReturnType<typeof troupe>) => {
    expect(await run.ended, run.output).toEqual([0, null])
    return run.stdout
  }
  const serve = async (host: number) => {
    const run = troupe(
      host,
      'serve',
      `--cluster=${at(`n${host}`)}`,
      `--listen=${net.address(host)}:${net.port()}`,
      `--http=127.0.0.1:${port}`,
      '--threads=1',
      `--app=${at('app.mjs')}`,
      `--load=${resolve('scenarios/stories/drill/plant.ts')}`,
    )
    await expect.poll(() => run.output, patient).toContain(`http://127.0.0.1:${port}`)
    return run
  }
  await finish(troupe(1, 'cluster', 'init', at('n1')))
  await serve(1)
  for (const host of [2, 3, scriptHost]) {
    writeFileSync(at('token'), await finish(troupe(1, 'cluster', 'token', at('n1'))), { mode: 0o600 })
    await finish(troupe(host, 'cluster', 'join', at(`n${host}`), `--token-file=${at('token')}`))
  }
  await serve(2)
  const drill = () =>
    troupe(
      scriptHost,
      'scenario',
      'run',
      'drill',
      '--mode=attach',
      '--chaos',
      `--cluster=${at(`n${scriptHost}`)}`,
    )
  return { serve, drill, finish }
}

test.skipIf(!hasChromium)(
  'the map shows the drill, and live traffic loses nothing when the script is killed',
  async (context) => {
    await requireNamespaces(context)
    await webFolder()
    await using net = await Namespaces.open(scriptHost)
    const port = await freePort()
    const url = `http://127.0.0.1:${port}`
    using _ = forwardPort(net, port)
    const { serve, drill, finish } = await startHosts(net, port)
    let third = await serve(3)
    const restartThird = async () => {
      expect(await third.ended).toEqual([null, 'SIGKILL'])
      third = await serve(3)
    }
    await using client = connectClient(url, { token: adminToken })
    await using ui = await openInspector({ url, token: adminToken }, 'cluster')
    const see = (node: RegExp, name: string) =>
      ui.page.getByRole('group', { name: node }).getByRole('button', { name, exact: true }).waitFor()

    const acknowledged: number[] = []
    const writes: Promise<unknown>[] = []
    using traffic = setInterval(() => {
      const id = writes.length
      // A write that fails has an unknown outcome, so it may be stored once or not at all.
      writes.push(
        client
          .entity('tank', `k${id % keys}`)
          .ask('add', id)
          .then(
            () => acknowledged.push(id),
            () => {},
          ),
      )
    }, 50)

    const whole = drill()
    context.onTestFailed(() => console.log(whole.output))
    await expect.poll(() => whole.output, patient).toContain('runs on n2')
    await see(/Actors on n2/, 'plant')
    await see(/Actors on n3/, 'plant from n2')
    await see(/Actors on n3/, 'inlet')
    await see(/Actors on n[12]/, 'plant taken over from n3')
    await restartThird()
    expect(await finish(whole)).toContain('counted every stroke')

    const killed = drill()
    context.onTestFailed(() => console.log(killed.output))
    await expect.poll(() => killed.output, patient).toContain('failed over to')
    await restartThird()
    await expect.poll(() => killed.output, patient).toContain('was stalled')
    // The slowdown follows the stall, and lasts three seconds.
    await sleep(1_000)
    killed.child.kill('SIGSTOP')
    await net.isolate(scriptHost)
    killed.child.kill('SIGKILL')
    expect(await killed.ended).toEqual([null, 'SIGKILL'])
    const statuses = async () => (await client.call('nodes')).nodes.map(({ status }) => status)
    await expect.poll(statuses, patient).toEqual(['up', 'up', 'up'])
    expect(await client.call('homes', { glob: 'chaos-guest*' })).toMatchObject({ homes: [] })
    expect(killed.output).not.toContain('was slowed')
    expect(await client.call('info', { actor: 'plant' })).toMatchObject({ children: 2 })
    const before = acknowledged.length
    await expect.poll(() => acknowledged.length, patient).toBeGreaterThan(before + keys)

    clearInterval(traffic)
    await Promise.all(writes)
    const lists = Array.from({ length: keys }, (_none, key) => client.entity('tank', `k${key}`).ask('ids'))
    const stored = (await Promise.all(lists)).flat()
    expect(new Set(stored).size).toBe(stored.length)
    expect(acknowledged.filter((id) => !stored.includes(id))).toEqual([])
    expect(ui.errors).toEqual([])
  },
)
