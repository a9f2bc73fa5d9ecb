// Loads KafkaJS, adds the codecs that it lacks, and works around its idle timer.
import { createRequire } from 'node:module'
import { Fault } from 'troupe'
import { loadLibrary } from '../../data/libraries.ts'
import { codecs, decompressBatch } from './kafka-codecs.ts'
import type KafkaJs from 'kafkajs'
import type { CodecName } from './kafka-codecs.ts'

interface RequestQueue {
  readonly pending: readonly unknown[]
  scheduleCheckPendingRequests: (this: RequestQueue) => void
}

let isPrepared = false

export async function loadKafkaJs(): Promise<typeof KafkaJs> {
  const { default: library } = await loadLibrary('kafkajs', () => import('kafkajs'))
  if (!isPrepared) {
    registerCodecs(library)
    stopIdleTimer()
    isPrepared = true
  }
  return library
}

/** The fault that KafkaJS has wrapped in its own errors, or else the error itself. */
export function faultInside(error: unknown): unknown {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (Fault.is(cause)) return cause
  return error
}

function registerCodecs({ CompressionCodecs }: typeof KafkaJs): void {
  for (const name of Object.keys(codecs) as CodecName[]) {
    const codec = {
      compress: ({ buffer }: { buffer: Buffer }) => codecs[name].compress(buffer).catch(failWithoutRetry),
      decompress: (buffer: Buffer) => decompressBatch(name, buffer).catch(failWithoutRetry),
    }
    Object.assign(CompressionCodecs, { [codecs[name].id]: () => codec })
  }
}

/** KafkaJS retries every error that is not marked otherwise. */
function failWithoutRetry(cause: Error): never {
  throw Object.assign(new Error(cause.message, { cause }), { retriable: false })
}

/**
 * Version 2.2.4 polls each empty request queue with a negative timeout, so Node.js prints a warning and wakes up every
 * millisecond. Queueing a request schedules a check of its own, so an empty queue needs none.
 */
function stopIdleTimer(): void {
  const require = createRequire(import.meta.url)
  if ((require('kafkajs/package.json') as { version: string }).version !== '2.2.4') return
  const { prototype } = require('kafkajs/src/network/requestQueue') as { prototype: RequestQueue }
  const schedule = prototype.scheduleCheckPendingRequests
  prototype.scheduleCheckPendingRequests = function () {
    if (this.pending.length > 0) schedule.call(this)
  }
}
