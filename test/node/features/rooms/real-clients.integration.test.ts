// The recipes with their unmodified clients, and the limits that only real sockets have.
import { once } from 'node:events'
import { RPCClient } from 'ocpp-rpc'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import * as Y from 'yjs'
import { Snippets } from '../../../docs/snippets.ts'
import { hasChromium, openInspector } from '../../../support/browser.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app } from './hall-app.ts'
import { recipeApp } from './recipes.ts'

const snippets = new Snippets()
afterAll(() => snippets[Symbol.dispose]())

function dial({ url }, path, options = {}) {
  return new WebSocket(url + path, { headers: { authorization: 'Bearer ada' }, ...options })
}

test('editors share text and cursors, and a malformed update closes only its sender', async () => {
  await using service = await serveInProcess({ apps: [recipeApp(snippets, 'shared-editor')], threads: 1 })
  await service.call('ask', { actor: 'pad/Team%20notes', message: 'create' })
  const open = () => {
    const editor = new WebsocketProvider(`${service.url}/pads`, 'Team%20notes', new Y.Doc(), {
      disableBc: true,
    })
    onTestFinished(() => (editor.destroy(), editor.doc.destroy()))
    return editor
  }
  const ada = open()
  ada.doc.getText().insert(0, 'Agenda')
  ada.awareness.setLocalState({ cursor: 6 })
  await expect.poll(() => ada.synced).toBe(true)

  // Without its last byte, this update inserts its text and then makes Yjs throw.
  const other = new Y.Doc()
  other.getText().insert(0, 'broken')
  const update = Y.encodeStateAsUpdate(other).slice(0, -1)
  const socket = dial(service, '/pads/Team%20notes')
  await once(socket, 'open')
  socket.send(Uint8Array.of(0, 2, update.length, ...update))
  expect((await once(socket, 'close'))[0]).toBe(1011)

  const bob = open()
  await expect
    .poll(() => [bob.doc.getText().toJSON(), bob.awareness.getStates().get(ada.doc.clientID)])
    .toEqual(['Agenda', { cursor: 6 }])
})

test('a charger needs its own password, and its newer socket replaces the older', async () => {
  const { app: charging, passwordOf } = await import(recipeApp(snippets, 'chargers'))
  await using service = await serveInProcess({ apps: [charging] })
  const open = async (password) => {
    const endpoint = `${service.url.replace('http', 'ws')}/ocpp`
    const device = new RPCClient({
      endpoint,
      identity: 'CP 1',
      password,
      protocols: ['ocpp2.0.1', 'ocpp1.6'],
      strictMode: true,
      reconnect: false,
    })
    await device.connect()
    return device
  }
  await expect(open(passwordOf('CP 2'))).rejects.toMatchObject({ code: 401 })
  const older = await open(passwordOf('CP 1'))
  await older.call('Heartbeat', {})
  const [[closing], newer] = await Promise.all([once(older, 'close'), open(passwordOf('CP 1'))])
  newer.handle('UnlockConnector', () => ({ status: 'Unlocked' }))
  expect(await service.client().entity('charger', 'CP 1').ask('unlock', 1)).toEqual({ status: 'Unlocked' })
  expect([closing.reason, newer.protocol]).toEqual(['replaced', 'ocpp1.6'])
  await expect(newer.call('Authorize', { idTag: 'x' })).rejects.toMatchObject({
    rpcErrorCode: 'NotImplemented',
  })
})

test('a node refuses sockets beyond socketsMax, and ends one that answers no ping', async () => {
  await using service = await serveInProcess({ apps: [app], http: { socketsMax: 2 } })
  const [silent, healthy] = [dial(service, '/halls/a', { autoPong: false }), dial(service, '/halls/a')]
  await Promise.all([once(silent, 'message'), once(healthy, 'message')])
  await expect(once(dial(service, '/halls/a'), 'open')).rejects.toThrow('429')
  await expect(once(dial(service, '/halls/%E0'), 'open')).rejects.toThrow('400')
  await once(silent, 'close')
  expect(healthy.readyState).toBe(WebSocket.OPEN)
})

test.skipIf(!hasChromium)("the entity's page lists its connections", async () => {
  await using service = await serveInProcess({ apps: [app] })
  await service.client('bob').entity('hall', 'a').presence().caughtUp()
  await using inspector = await openInspector(service, 'actor?path=hall/a')
  await inspector.page.getByRole('tab', { name: 'Connections' }).click()
  await inspector.page.getByRole('row', { name: /bob online/ }).waitFor()
  expect([...inspector.errors, ...(await inspector.axe())]).toEqual([])
})
