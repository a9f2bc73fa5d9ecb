// Colyseus with its schema and its own client. It stores nothing.
import { createServer } from 'node:http'
import { importPeer } from '../e2e/peer-packages.ts'
import { newPlayer, step, tickMs } from './rules.ts'
import { host } from './system.ts'
import type { AddressInfo } from 'node:net'
import type { Game, Move, Player } from './rules.ts'
import type { System } from './system.ts'

interface Member {
  userData: string
  view: { add(player: Player): void }
}

interface Core {
  Room: new () => {
    state: Game
    onMessage(name: string, handle: (member: Member, payload: never) => unknown): void
    setSimulationInterval(tick: () => void, ms: number): void
    broadcast(name: string, payload: unknown): void
  }
  Server: new (options: object) => {
    define(name: string, room: unknown): { filterBy(fields: string[]): void }
    listen(port: number, host: string): Promise<void>
  }
}

interface Schema {
  schema(this: void, fields: object, name: string): new (values: object) => Game & Player
  StateView: new () => Member['view']
  t: Record<'number' | 'string' | 'map', (of?: unknown) => { view(): unknown }>
}

interface Sdk {
  Client: new (url: string) => {
    joinOrCreate(
      type: string,
      options: object,
    ): Promise<{
      onMessage(name: string, listener: (payload: unknown) => void): void
      onStateChange(listener: (state: Game) => void): void
      send(name: string, payload: unknown): void
    }>
  }
}

const load = (name: string): Promise<unknown> => importPeer('@colyseus/core', `@colyseus/${name}`)

export const system: System = {
  async serve() {
    const { Room, Server } = (await load('core')) as Core
    const { schema, StateView, t } = (await load('schema')) as Schema
    const { WebSocketTransport } = (await load('ws-transport')) as {
      WebSocketTransport: new (options: object) => unknown
    }
    const SyncedPlayer = schema({ x: t.number(), y: t.number(), hand: t.string().view() }, 'Player')
    const State = schema({ tick: t.number(), players: t.map(SyncedPlayer) }, 'State')
    class GameRoom extends Room {
      onCreate(): void {
        const inputs = new Map<string, Move>()
        this.state = new State({ tick: 0 })
        this.onMessage('input', (member, move) => inputs.set(member.userData, move))
        this.setSimulationInterval(() => step(this.state, inputs), tickMs)
      }

      onJoin(member: Member, { user }: { user: string }): void {
        const player = new SyncedPlayer(newPlayer(user))
        this.state.players.set(user, player)
        member.userData = user
        member.view = new StateView()
        member.view.add(player)
      }
    }
    class ChatRoom extends Room {
      onCreate(): void {
        this.onMessage('input', (_, text) => this.broadcast('said', text))
      }
    }
    const http = createServer()
    const server = new Server({ greet: false, transport: new WebSocketTransport({ server: http }) })
    server.define('game', GameRoom).filterBy(['key'])
    server.define('chat', ChatRoom).filterBy(['key'])
    await server.listen(0, host)
    return (http.address() as AddressInfo).port
  },

  async join({ address, kind, room: key, user, got }) {
    const { Client } = (await load('sdk')) as Sdk
    const room = await new Client(`http://${address}`).joinOrCreate(kind, { key, user })
    room.onMessage('said', got)
    room.onStateChange((state) => got(state.players.get(user)))
    return (value) => room.send('input', value)
  },
}
