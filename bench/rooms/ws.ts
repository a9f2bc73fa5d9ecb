// Bare `ws`, which sends whole views and stores nothing.
import { once } from 'node:events'
import { WebSocket, WebSocketServer } from 'ws'
import { WebsocketProvider } from 'y-websocket'
import * as Y from 'yjs'
import { missingUpdatesFrame, newGame, newPlayer, readSync, step, tickMs, viewFor } from './rules.ts'
import { host, typist } from './system.ts'
import type { AddressInfo } from 'node:net'
import type { Move } from './rules.ts'
import type { System } from './system.ts'

type Enter = (socket: WebSocket, user: string) => void

export const system: System = {
  async serve() {
    const [server, rooms] = [new WebSocketServer({ host, port: 0 }), new Map<string, Enter>()]
    server.on('connection', (socket, { url = '' }) => {
      const [, kind, key = '', user = ''] = url.split('/')
      const enter =
        rooms.get(key) ??
        (kind === 'game' ? openGame() : openRelay(kind === 'editor' ? new Y.Doc() : undefined))
      rooms.set(key, enter)
      enter(socket, user)
    })
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  },

  async join({ address, kind, room, user, got }) {
    if (kind === 'editor') {
      const provider = new WebsocketProvider(`ws://${address}/editor`, room, new Y.Doc(), { disableBc: true })
      await new Promise((resolve) => void provider.on('sync', resolve))
      return typist(provider.doc, got)
    }
    const socket = new WebSocket(`ws://${address}/${kind}/${room}/${user}`)
    socket.on('message', (data: Buffer) => got(JSON.parse(data.toString())))
    await once(socket, 'open')
    return (value) => socket.send(JSON.stringify(value))
  },
}

function openGame(): Enter {
  const [game, sockets] = [newGame(), new Map<string, WebSocket>()]
  setInterval(() => {
    step(game, game.inputs)
    for (const [user, socket] of sockets) socket.send(JSON.stringify(viewFor(game, user)))
  }, tickMs)
  return (socket, user) => {
    sockets.set(user, socket)
    game.players.set(user, newPlayer(user))
    socket.on('message', (data: Buffer) => game.inputs.set(user, JSON.parse(data.toString()) as Move))
  }
}

function openRelay(doc: Y.Doc | undefined): Enter {
  const sockets: WebSocket[] = []
  return (socket) => {
    sockets.push(socket)
    socket.on('message', (data: Buffer) => {
      const sync = doc && readSync(data)
      if (doc && sync?.isStateVector)
        return socket.send(missingUpdatesFrame(Y.encodeStateAsUpdate(doc, sync.body)))
      if (doc && sync) Y.applyUpdate(doc, sync.body)
      for (const other of sockets) other.send(data)
    })
  }
}
