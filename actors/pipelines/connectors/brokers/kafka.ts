// Kafka topics with JSON values. The offsets of a source are stored with the pipeline, not in the broker.
import { randomUUID } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { requireColumn } from '../../data/columns.ts'
import { exactDigits, rowDecoder } from '../../data/json.ts'
import { messageOf } from '../../data/libraries.ts'
import { RecordWriter } from '../../data/records.ts'
import { abortable, brokerRowsDefault, reportGap } from './broker.ts'
import { codecs } from './kafka-codecs.ts'
import { faultInside, loadKafkaJs } from './kafka-library.ts'
import { addMessage, messageOfRow } from './kafka-message.ts'
import type { Consumer, Kafka, Message, SASLOptions } from 'kafkajs'
import type { Driver } from '../connector.ts'
import type { BrokerLogin, GapOptions } from './broker.ts'
import type { CodecName } from './kafka-codecs.ts'

interface KafkaOptions extends BrokerLogin, GapOptions {
  readonly brokers: string[]
  readonly tls?: boolean
  readonly mechanism?: string
  readonly topic: string
  readonly key?: readonly string[]
  readonly compression?: CodecName | 'none'
  readonly batchRows?: number
}

/** The next offset of each partition. */
type Offsets = Record<string, number>

/** A cluster keeps its id when its addresses change. A position of the first format is only the offsets. */
interface Position {
  readonly clusters: Readonly<Record<string, Offsets | undefined>>
}

// Below the broker's default limit of 1 MiB for a batch.
const requestBytes = 512 * 1024

export const kafka: Driver<KafkaOptions> = {
  async read(options, { workspace, taskId, position, limit, typing }) {
    const { topic } = options
    const client = await createClient(options)
    const cluster = await clusterIdOf(client, workspace.signal)
    const { clusters = { [cluster]: position as Offsets | undefined } } = (position ??
      {}) as Partial<Position>
    const offsets = { ...clusters[cluster] }
    const ends = await unreadPartitions(
      client,
      topic,
      offsets,
      (message) => {
        if (limit === undefined) reportGap(workspace, options, message)
      },
      workspace.signal,
    )
    const writer = new RecordWriter(workspace)
    let left = limit ?? options.batchRows ?? brokerRowsDefault
    let isFull = false
    if (ends.size > 0) {
      // A new group need not wait for the session of a crashed attempt to expire.
      await consume(
        client,
        topic,
        `${taskId}_${randomUUID()}`,
        workspace.signal,
        async (consumer, finish) => {
          // This event also covers batches of only transaction markers or aborted messages.
          consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload: { partition, lastOffset } }) => {
            if (!isFull) offsets[partition] = Math.max(offsets[partition] ?? 0, Number(lastOffset) + 1)
            if (isFull || [...ends].every(([each, end]) => (offsets[each] ?? 0) >= end)) finish()
          })
          await consumer.run({
            autoCommit: false,
            async eachMessage({ partition, message }) {
              const { offset } = message
              if (isFull || Number(offset) < (offsets[partition] ?? 0)) return
              addMessage(writer, message, `Offset ${offset} of partition ${partition}`)
              offsets[partition] = Number(offset) + 1
              isFull = --left <= 0
            },
          })
          for (const [partition, offset] of Object.entries(offsets)) {
            consumer.seek({ topic, partition: Number(partition), offset: String(offset) })
          }
        },
      )
    }
    return {
      table: await writer.finish(typing),
      position: { clusters: { ...clusters, [cluster]: offsets } } satisfies Position,
    }
  },

  async write(options, table, { workspace, loadId }) {
    const keyIndexes = options.key?.map((name) => table.columns.indexOf(requireColumn(table.columns, name)))
    const { topic, compression: codec = 'none' } = options
    const compression = codec === 'none' ? 0 : codecs[codec].id
    const decode = rowDecoder(table.columns, exactDigits)
    const producer = (await createClient(options)).producer({
      idempotent: true,
      maxInFlightRequests: 1,
      retry: { retries: 8 },
    })
    const messages: Message[] = []
    let bytes = 0
    let count = 0
    async function flush(): Promise<void> {
      await abortable(
        producer.send({ topic, compression, acks: -1, messages: messages.splice(0) }),
        workspace.signal,
      )
      bytes = 0
    }
    try {
      await abortable(producer.connect(), workspace.signal)
      for await (const chunk of workspace.textRows(table)) {
        for (const row of chunk) {
          const key = keyIndexes?.map((index) => row[index]).join('\u001F')
          const message = messageOfRow(decode(row), key, `${loadId}:${count++}`)
          messages.push(message)
          bytes += row.reduce(
            (sum, text) => sum + (text?.length ?? 0),
            Buffer.byteLength(message.value ?? ''),
          )
          if (bytes > requestBytes) await flush()
        }
        if (messages.length > 0) await flush()
      }
    } catch (error) {
      throw faultInside(error)
    } finally {
      await producer.disconnect()
    }
  },

  async subscribe(options, { group, signal, handle }) {
    await consume(await createClient(options), options.topic, group, signal, (consumer) =>
      consumer.run({
        async eachMessage({ message }) {
          if (message.value !== null) await handle(message.value.toString())
        },
      }),
    )
  },
}

async function createClient({
  brokers,
  tls = false,
  mechanism = 'plain',
  username,
  password,
}: KafkaOptions): Promise<Kafka> {
  const library = await loadKafkaJs()
  return new library.Kafka({
    clientId: 'troupe',
    brokers,
    ssl: tls,
    connectionTimeout: 10_000,
    retry: { retries: 12, initialRetryTime: 300, maxRetryTime: 3000 },
    logLevel: library.logLevel.NOTHING,
    ...(username !== undefined && { sasl: { mechanism, username, password } as SASLOptions }),
  })
}

async function clusterIdOf(client: Kafka, signal: AbortSignal): Promise<string> {
  const admin = client.admin()
  try {
    await abortable(admin.connect(), signal)
    return (await abortable(admin.describeCluster(), signal)).clusterId
  } finally {
    await admin.disconnect()
  }
}

/** The end offsets of the partitions with new messages. Moves `offsets` into the range that the broker has. */
async function unreadPartitions(
  client: Kafka,
  topic: string,
  offsets: Offsets,
  onGap: (message: string) => void,
  signal: AbortSignal,
): Promise<Map<number, number>> {
  const admin = client.admin()
  const ends = new Map<number, number>()
  try {
    await abortable(admin.connect(), signal)
    for (const { partition, low, high } of await admin.fetchTopicOffsets(topic)) {
      let offset = offsets[partition] ?? Number(low)
      if (offset < Number(low) || offset > Number(high)) {
        onGap(`Partition ${partition} no longer has offset ${offset}; messages before ${low} may be lost`)
        offset = Number(low)
      }
      offsets[partition] = offset
      if (offset < Number(high)) ends.set(partition, Number(high))
    }
    return ends
  } finally {
    await admin.disconnect()
  }
}

/** The library does not wait for a group coordinator that is starting or moving, so the consumer is started again. */
async function consume(...request: Parameters<typeof consumeOnce>): Promise<void> {
  const [, , , signal] = request
  for (let attempt = 1; ; attempt++) {
    try {
      return await consumeOnce(...request)
    } catch (error) {
      if (attempt === 30 || !/coordinator/i.test(messageOf(error))) throw error
    }
    await setTimeout(Math.min(200 * attempt, 2000), undefined, { signal })
  }
}

async function consumeOnce(
  client: Kafka,
  topic: string,
  groupId: string,
  signal: AbortSignal,
  run: (consumer: Consumer, finish: () => void) => Promise<void>,
): Promise<void> {
  const retry = { retries: 8, restartOnFailure: () => Promise.resolve(false) }
  const consumer = client.consumer({ groupId, maxWaitTimeInMs: 250, retry })
  const done = Promise.withResolvers<void>()
  consumer.on(consumer.events.CRASH, ({ payload }) => done.reject(faultInside(payload.error)))
  try {
    await abortable(consumer.connect(), signal)
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    await abortable(Promise.all([run(consumer, done.resolve), done.promise]), signal)
  } finally {
    await consumer.disconnect()
  }
}
