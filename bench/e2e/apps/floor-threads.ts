// The floor of Troupe's design: its client over WebSocket, a Map in a worker, and a group-committed file on the main thread.
// A write crosses threads four times, as in Troupe. There is no recovery, index or access control.
import { fdatasync, openSync, writeSync } from 'node:fs'
import { parentPort, Worker } from 'node:worker_threads'
import { WebSocketServer } from 'ws'
import type { MessagePort } from 'node:worker_threads'
import type { WebSocket } from 'ws'

type Item = [kind: string, call: number, text: string, amount: number]

/** Returns a function that sends items in batches. */
function link(port: Worker | MessagePort, receive: (...item: Item) => void): (...item: Item) => void {
  const items: Item[] = []
  port.on('message', (text: string) => {
    for (const item of JSON.parse(text) as Item[]) receive(...item)
  })
  return (...item) => {
    if (items.push(item) === 1) setImmediate(() => port.postMessage(JSON.stringify(items.splice(0)), []))
  }
}

function serve(): void {
  const file = openSync('floor.log', 'a')
  const open = new Map<number, { socket: WebSocket; id: number }>()
  const waiting: Item[] = []
  let [isSyncing, calls] = [false, 0]
  const send = link(new Worker(import.meta.filename), (...item) => {
    const [kind, call, , value] = item
    if (kind === 'append') {
      waiting.push(item)
      if (!isSyncing) setImmediate(commit)
      isSyncing = true
    } else {
      const { socket, id } = open.get(call) ?? {}
      open.delete(call)
      socket?.send(JSON.stringify({ type: 'result', id, value }))
    }
  })
  function commit(): void {
    const group = waiting.splice(0)
    isSyncing = group.length > 0
    if (!isSyncing) return
    writeSync(file, group.map(([, , line]) => line).join(''))
    fdatasync(file, (error) => {
      if (error) throw error
      for (const [, call, , balance] of group) send('stored', call, '', balance)
      setImmediate(commit)
    })
  }
  new WebSocketServer({ host: '127.0.0.1', port: Number(process.env['PORT']) }).on('connection', (socket) => {
    const beat = (): void => socket.send('{"type":"heartbeat"}')
    beat()
    setInterval(beat, 5_000)
    socket.on('message', (data: Buffer) => {
      const { type, id, input } = JSON.parse(data.toString()) as {
        type: string
        id: number
        input: { path: string; key: string; message: string; payload: number }
      }
      if (type !== 'ask') return
      open.set(++calls, { socket, id })
      send(input.message, calls, `${input.path}/${input.key}`, input.payload)
    })
  })
}

if (parentPort === null) serve()
else {
  const balances = new Map<string, number>()
  const send = link(parentPort, (kind, call, key, amount): void => {
    if (kind === 'stored') return send('reply', call, '', amount)
    const balance = balances.get(key) ?? 0
    if (kind === 'balance') return send('reply', call, '', balance)
    balances.set(key, balance + amount)
    send('append', call, `${JSON.stringify([key, balance + amount])}\n`, balance + amount)
  })
}
