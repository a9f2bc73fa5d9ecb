// Decides what a simulated app and its libraries get in place of each nondeterministic API.
import { fileURLToPath } from 'node:url'
import { contextOwner } from '../../../runtime/cell/context.ts'
import { callingClock } from './calling-code.ts'
import { patchFetchDispatcher, patchHttpAgents } from './outgoing-http.ts'
import { cryptographySubstitutes, ruleOnHmac } from './cryptography.ts'
import { randomSubstitutes, withCallback } from './randomness.ts'
import {
  dateSubstitutes,
  patchDateFormats,
  patchTimeOrigin,
  patchUnguardedTimers,
  timerSubstitutes,
} from './time.ts'
import { fetchThrough } from './fetch-client.ts'
import type { Socket } from 'node:net'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { GuardedCall, Ruling, Substitutes, SubstituteTable } from '../determinism-guard.ts'

/** The kernel has its own clock and random source, so a call from there is a bug in Troupe. */
const kernelFolders = ['runtime', 'supervisors', 'transports'].map((name) =>
  fileURLToPath(new URL(`../../../${name}/`, import.meta.url)),
)

export interface TcpSubstitute {
  /** What to do instead, if the test does not answer a call with these arguments. */
  refusalOf(args: readonly unknown[]): string | undefined
  connect(socket: Socket, args: readonly unknown[]): Socket
}

export class AppSubstitutes implements Substitutes {
  readonly #clock: () => Clock
  readonly #random: Random
  readonly #fetch: typeof fetch
  readonly #tcp: TcpSubstitute
  readonly #table: SubstituteTable
  readonly #randomStreams = new Map<string, SubstituteTable>()

  /** @param clock for the code that runs on no node, which is the test's */
  constructor(clock: Clock, random: Random, send: typeof fetch, tcp: TcpSubstitute) {
    this.#tcp = tcp
    this.#clock = () => callingClock() ?? clock
    this.#random = random
    this.#fetch = send
    this.#table = {
      ...dateSubstitutes(this.#clock),
      ...timerSubstitutes(this.#clock),
      ...cryptographySubstitutes,
      fetch: async (input: string | URL | Request, init?: RequestInit) =>
        await fetchThrough((request, signal) => send(request, { signal }), new Request(input, init)),
    }
  }

  install(undo: DisposableStack): void {
    patchUnguardedTimers(undo)
    patchDateFormats(undo)
    patchTimeOrigin(undo)
    patchHttpAgents(undo, this.#fetch, this.#clock)
    patchFetchDispatcher(undo, this.#fetch)
  }

  get isAppRunning(): boolean {
    return callingClock() !== undefined
  }

  /** No event function runs in a step, or in Fastify's plugin loader, which reads the date for every plugin. */
  needsOnlyCaller(caller: string): boolean {
    return contextOwner()?.step !== undefined || /node_modules[/\\]avvio[/\\]/.test(caller)
  }

  rule({ name, args, frames }: GuardedCall): Ruling {
    const [caller = ''] = frames
    if (kernelFolders.some((folder) => caller.includes(folder))) return { kind: 'refuse' }
    const advice = adviceForReplayedCode(name, frames)
    if (advice !== undefined) return { kind: 'refuse', advice }
    if (/^node:https?\./.test(name)) return { kind: 'allow' }
    const forSocket = this.#ruleOnSocket(name, args)
    if (forSocket !== undefined) return forSocket
    // A data URL needs no network. OpenAI's SDK fetches one before its first upload.
    if (name === 'fetch' && String(args[0]).startsWith('data:')) return { kind: 'allow' }
    const forHmac = ruleOnHmac(name, args)
    if (forHmac !== undefined) return forHmac
    const library = /.*node_modules[/\\]([^/\\]+)/.exec(caller)?.[1]
    const isOutput = args[0] === 1 || args[0] === 2 || library !== undefined
    const run =
      this.#table[name] ??
      (isOutput ? outputSubstitutes[name] : undefined) ??
      this.#streamOf(name, library)[name]
    if (run !== undefined) return { kind: 'substitute', run }
    // SDKs look for optional files of settings, and go on without them.
    if (library !== undefined && name.startsWith('node:fs')) return { kind: 'refuse', mayBeCaught: true }
    return { kind: 'refuse', advice: 'Give the app a stand-in for this, made with service(fn).' }
  }

  #ruleOnSocket(name: string, args: readonly unknown[]): Ruling | undefined {
    const tcp = this.#tcp
    if (name === 'node:tls.connect')
      return {
        kind: 'refuse',
        advice: "TLS is not simulated. In a test, connect without it to a service('tcp://host:port', …).",
      }
    if (name === 'Server.listen')
      return {
        kind: 'refuse',
        advice: 'A listening socket is not simulated. Let the app connect, or use its routes and sockets.',
      }
    if (name !== 'Socket.connect' && !name.startsWith('node:net.')) return undefined
    const advice = this.isAppRunning ? tcp.refusalOf(args) : 'Only the app can connect to a service.'
    if (advice !== undefined) return { kind: 'refuse', advice }
    // `net.connect` makes a socket and calls its `connect`.
    if (name !== 'Socket.connect') return { kind: 'allow' }
    function run(this: Socket): Socket {
      return tcp.connect(this, args)
    }
    return { kind: 'substitute', run }
  }

  /**
   * A library may draw a value only the first time that it runs in a process. With a stream for each library and
   * function, that draw does not change the other values of the first seed.
   */
  #streamOf(name: string, library = 'app'): SubstituteTable {
    const label = `${library} ${name}`
    const stream =
      this.#randomStreams.get(label) ??
      randomSubstitutes(this.#random.fork(label), () => this.#clock().wall())
    this.#randomStreams.set(label, stream)
    return stream
  }
}

/** Code that is replayed would get another value each time, in production too. Undefined for all other code. */
function adviceForReplayedCode(name: string, frames: readonly string[]): string | undefined {
  if (frames.some((frame) => /^at (\S+\.)?appliedTo\b/.test(frame)))
    return 'An event function is replayed: make this call in the handler, and put its result in the event.'
  if (contextOwner()?.isReplayed !== true) return undefined
  let call = 'flow.step()'
  if (/Date|now|hrtime/i.test(name)) call = 'flow.now()'
  else if (/setTimeout|setInterval|scheduler/.test(name)) call = 'flow.sleep()'
  else if (name.endsWith('randomUUID')) call = 'flow.uuid()'
  const forLibrary = frames[0]?.includes('node_modules') ? ', or call the library inside a step' : ''
  return `The body of a workflow is replayed: use ${call}${forLibrary}.`
}

/** Saved before the guard replaces it. */
const { writeSync } = process.getBuiltinModule('node:fs')

/** Loggers such as pino write to standard output, standard error, or a file that they opened before the simulation. */
const outputSubstitutes: SubstituteTable = {
  'node:fs.writeSync': writeOutput,
  'node:fs.write': withCallback(writeOutput),
  'node:fs.fsyncSync': () => undefined,
  'node:fs.fsync': withCallback(() => undefined),
}

function writeOutput(descriptor: number, data: string | Uint8Array, ...rest: unknown[]): number {
  if (descriptor > 2) return Reflect.apply(writeSync, undefined, [descriptor, data, ...rest]) as number
  process[descriptor === 1 ? 'stdout' : 'stderr'].write(data)
  return Buffer.byteLength(data)
}
