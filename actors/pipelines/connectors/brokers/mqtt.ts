// MQTT with QoS 1 and persistent sessions. A broker cannot replay a message, so a source stores each one in an inbox
// before acknowledging it, and deletes it after the run has succeeded.
import { randomUUID } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { loadLibrary } from '../../data/libraries.ts'
import { RecordWriter } from '../../data/records.ts'
import { jsonLines } from '../../formats/json.ts'
import { abortable, loginOf } from './broker.ts'
import type { MqttClient } from 'mqtt'
import type { Driver } from '../connector.ts'
import type { BrokerLogin } from './broker.ts'

interface MqttOptions extends BrokerLogin {
  readonly url: string
  readonly topic: string
  readonly listenMs?: number
}

interface Session extends AsyncDisposable {
  readonly client: MqttClient
  /** Also rejects if the connection or a handler fails, or the signal aborts. */
  wait<T>(promise: Promise<T>): Promise<T>
}

export const mqtt: Driver<MqttOptions> = {
  async read(options, { workspace, store, taskId, position, limit, typing }) {
    const inbox = `inbox/${taskId}`
    const consumed = (position as string | undefined) ?? ''
    const pending = async (): Promise<string[]> => (await store.list(inbox)).filter((key) => key > consumed)
    if (limit === undefined) {
      let sequence = Number(/\/(\d+)-/.exec((await pending()).at(-1) ?? consumed)?.[1] ?? 0)
      await using session = await connect(options, workspace.signal, taskId, async (text) => {
        const file = workspace.file('json')
        await writeFile(file, text)
        await store.put(`${inbox}/${String(++sequence).padStart(15, '0')}-${randomUUID()}`, file)
      })
      await session.wait(setTimeout(options.listenMs ?? 2000, undefined, { signal: workspace.signal }))
    }
    const keys = (await pending()).slice(0, limit)
    const writer = new RecordWriter(workspace)
    for (const key of keys)
      writer.addJson(await readFile(await store.get(key, workspace), 'utf8'), 'A message')
    return { table: await writer.finish(typing), position: keys.at(-1) ?? consumed }
  },

  async commit(_, position, { store, taskId }) {
    for (const key of await store.list(`inbox/${taskId}`))
      if (key <= (position as string)) await store.remove(key)
  },

  async release(options, { workspace, taskId }) {
    // A clean session replaces the persistent one.
    await using _ = await connect(options, workspace.signal, taskId)
  },

  async write(options, table, { workspace }) {
    await using session = await connect(options, workspace.signal, `troupe_${randomUUID()}`)
    const publish = (line: string): Promise<unknown> =>
      session.client.publishAsync(options.topic, line, { qos: 1 })
    for await (const lines of jsonLines(workspace, table)) {
      while (lines.length > 0) await session.wait(Promise.all(lines.splice(0, 10).map(publish)))
    }
  },

  async subscribe(options, { group, signal, handle }) {
    await using session = await connect(options, signal, group, handle)
    await session.wait(Promise.withResolvers().promise)
  },
}

/** With a handler, the session is persistent and subscribed to the topic. */
async function connect(
  options: MqttOptions,
  signal: AbortSignal,
  clientId: string,
  handle?: (text: string) => Promise<void>,
): Promise<Session> {
  const library = await loadLibrary('mqtt', () => import('mqtt'))
  const client = library.connect(options.url, {
    ...loginOf(options),
    clientId,
    protocolVersion: 5,
    reconnectPeriod: 0,
    clean: handle === undefined,
    properties: { sessionExpiryInterval: handle === undefined ? 0 : 0xffffffff },
  })
  const failure = new AbortController()
  const ended = AbortSignal.any([signal, failure.signal])
  client.on('error', (error) => failure.abort(error))
  client.on('close', () => failure.abort(new Error('The broker closed the connection')))
  let handling: Promise<void> | undefined
  client.handleMessage = (packet, acknowledge) => {
    if (ended.aborted) return
    handling = handle?.(packet.payload.toString()).then(
      () => acknowledge(),
      (error: unknown) => failure.abort(error),
    )
  }
  const session: Session = {
    client,
    wait: (promise) => abortable(promise, ended),
    async [Symbol.asyncDispose]() {
      failure.abort()
      await handling
      // The last acknowledgement gets a moment to leave before the socket is destroyed.
      if (client.connected)
        await Promise.race([client.endAsync(), setTimeout(1000, undefined, { ref: false })])
      client.end(true)
      client.stream.destroy()
    },
  }
  try {
    await session.wait(new Promise((resolve) => client.once('connect', resolve)))
    // With `rh: 1`, retained messages are sent only to a new subscription.
    if (handle !== undefined) await session.wait(client.subscribeAsync(options.topic, { qos: 1, rh: 1 }))
    return session
  } catch (error) {
    await session[Symbol.asyncDispose]()
    throw error
  }
}
