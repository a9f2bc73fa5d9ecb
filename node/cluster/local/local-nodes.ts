// Runs a development cluster on this machine, one process per node. Used by `troupe up`.
import { toHex } from '../../../runtime/base/bytes/text-encodings.ts'
import { checkLocalName, LocalTrust, passphraseFileIn } from './local-trust.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { LocalProcess } from './local-process.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { tmpdir } from 'node:os'
import { secretBytes } from '../../../transports/libp2p/identity/keys.ts'
import type { JoinKind } from '../trust/join/token-store.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

export const localNodesMax = 20

export interface LocalNodesOptions {
  readonly clock: Clock
  /** Persistent data folder. Default: a temporary folder, deleted on stop. */
  readonly folder?: string
  /** Kinds of the untrusted nodes, by name. The first node founds the cluster. */
  readonly kinds?: Readonly<Record<string, JoinKind>>
  /** Runs `troupe serve` instead of a console. */
  readonly serves?: boolean
  /** Extra command-line arguments for a node, such as `--load FILE`. */
  words?(name: string): readonly string[]
  /** Cancels startup. */
  readonly signal?: CancelSignal
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Called for each line of a node's output. */
  heard?(name: string, stream: 'out' | 'err', line: string): void
  /** Called when a node's status changes. */
  changed?(node: LocalNode): void
}

/** `off`: never started, stopped, killed or exited. */
export type LocalStatus = 'off' | 'starting' | 'up'

export interface LocalNode {
  readonly name: string
  /** Holds the node's keys, council log and address book. */
  readonly folder: string
  readonly status: LocalStatus
  readonly pid: number | undefined
  /** Exit status, such as `code 0` or `SIGKILL`. */
  readonly end: string | undefined
}

/**
 * Founds a cluster of `n1`, `n2` and so on, or reopens the one in the folder. Resolves once all nodes are up.
 * @throws {Fault} `argument-invalid` `local-failed`, or key and token faults; all nodes are stopped on failure
 */
export async function startLocalNodes(count: number, options: LocalNodesOptions): Promise<LocalNodes> {
  if (!Number.isInteger(count) || count < 1 || count > localNodesMax) throw tooMany(count)
  const nodes = await LocalNodes.open(count, options)
  const { signal } = options
  const abort = (): void => void nodes.stop()
  signal?.addEventListener('abort', abort)
  try {
    await nodes.startAll()
    return nodes
  } catch (fault) {
    await nodes.stop()
    throw fault
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}

/** Settings for starting an additional node. */
export interface JoinSettings {
  readonly folder: string
  readonly passphraseFile: string
  readonly seeds: readonly string[]
}

interface Slot {
  readonly name: string
  readonly folder: string
  status: LocalStatus
  process: LocalProcess | undefined
}

export class LocalNodes implements AsyncDisposable {
  readonly folder: string
  readonly #options: LocalNodesOptions
  readonly #trust: LocalTrust
  readonly #slots: readonly Slot[]
  #stopped: Promise<void> | undefined = undefined

  private constructor(folder: string, trust: LocalTrust, { count, ...options }: Sized) {
    this.folder = folder
    this.#trust = trust
    this.#options = options
    this.#slots = Array.from({ length: count }, (_, index) => ({
      name: `n${index + 1}`,
      folder: `${folder}/n${index + 1}`,
      status: 'off',
      process: undefined,
    }))
  }

  /** Use `startLocalNodes`. */
  static async open(count: number, options: LocalNodesOptions): Promise<LocalNodes> {
    const folder = options.folder ?? `${tmpdir()}/troupe-up-${toHex(secretBytes(8))}`
    const trust = await LocalTrust.open(folder, options.clock)
    return new LocalNodes(folder, trust, { count, ...options })
  }

  get nodes(): readonly LocalNode[] {
    return this.#slots.map(shown)
  }

  /** Starts existing nodes concurrently, because none is up without a majority. New nodes join afterwards. */
  async startAll(): Promise<void> {
    const [first] = this.#slots
    if (first === undefined) return
    if (!(await this.#trust.has(first.name))) await this.#trust.found(first.name)
    const settled = await Promise.all(this.#slots.map(({ name }) => this.#trust.has(name)))
    await Promise.all(this.#slots.filter((_, index) => settled[index]).map((slot) => this.#start(slot)))
    const joining = this.#slots.filter((_, index) => !settled[index])
    for (const { name } of joining) await this.#trust.join(name, first.name, this.#options.kinds?.[name])
    // Relayed nodes start last because they need the relays' addresses.
    const [local, others] = [
      joining.filter((slot) => this.#isLocal(slot)),
      joining.filter((slot) => !this.#isLocal(slot)),
    ]
    await Promise.all(others.map((slot) => this.#start(slot)))
    await Promise.all(local.map((slot) => this.#start(slot)))
  }

  #isLocal({ name }: Slot): boolean {
    return this.#options.kinds?.[name] === 'local'
  }

  /** Starts a node that is off, and waits until it is up. @throws {Fault} `node-unknown` `local-failed` */
  async start(name: string): Promise<void> {
    await this.#start(this.#slot(name))
  }

  /**
   * Runs a non-streaming console command on a node.
   * @returns its envelope, as JSON @throws {Fault} `local-failed` `node-unknown`
   */
  async run(name: string, line: string): Promise<string> {
    const { process } = this.#slot(name)
    if (process === undefined) throw isOff(name)
    return await process.run(line)
  }

  /**
   * Sends SIGKILL and waits for the exit.
   * @throws {Fault} `node-unknown`
   */
  async kill(name: string): Promise<void> {
    await this.#slot(name).process?.kill()
  }

  /**
   * Stops a node gracefully, leaving the cluster first.
   * @throws {Fault} `node-unknown`
   */
  async end(name: string): Promise<void> {
    await this.#slot(name).process?.stop()
  }

  /**
   * Creates keys for an additional node that the caller runs. The first node must be up.
   * @throws {Fault} those of tokens
   */
  async admit(name: string): Promise<JoinSettings> {
    const [first] = this.#slots
    const founder = first?.name ?? name
    if (!(await this.#trust.has(name))) await this.#trust.join(name, founder)
    const passphraseFile = passphraseFileIn(this.folder)
    return { folder: `${this.folder}/${name}`, passphraseFile, seeds: await this.#trust.addresses(founder) }
  }

  /** Stops all nodes gracefully and deletes the folder if it is temporary. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#slots.map(async ({ process }) => await process?.stop()))
    if (this.#options.folder === undefined) await new SystemDurableDisk().remove(this.folder)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #start(slot: Slot): Promise<void> {
    if (this.#stopped !== undefined) throw isOff(slot.name)
    if (slot.process !== undefined && !slot.process.isOver) return await slot.process.up()
    const { clock, env, heard } = this.#options
    const seeds = await this.#seedsFor(slot)
    const relays = this.#isLocal(slot) ? await this.#relays() : []
    const process: LocalProcess = new LocalProcess({
      name: slot.name,
      words: [...this.#args(slot), ...repeatOption('--seed', seeds), ...repeatOption('--relay', relays)],
      clock,
      ...(env === undefined ? {} : { env }),
      heard: (stream, line) => heard?.(slot.name, stream, line),
      ended: () => this.#setStatus(slot, 'off'),
    })
    slot.process = process
    this.#setStatus(slot, 'starting')
    await process.up()
    this.#setStatus(slot, 'up')
  }

  /** Addresses of the other running nodes, or of the first node if none is up yet. */
  async #seedsFor(slot: Slot): Promise<string[]> {
    const others = this.#slots.filter((one) => one !== slot)
    const up = others.filter(({ status }) => status === 'up')
    const known = up.length > 0 ? up : others.slice(0, slot === this.#slots[0] ? 0 : 1)
    return (await Promise.all(known.map(({ name }) => this.#trust.addresses(name)))).flat()
  }

  async #relays(): Promise<string[]> {
    const relays = this.#slots.filter(({ name }) => this.#options.kinds?.[name] === 'proxy')
    return (await Promise.all(relays.map(({ name }) => this.#trust.addresses(name)))).flat()
  }

  #args({ name, folder }: Slot): string[] {
    const passphrase = ['--passphrase-file', passphraseFileIn(this.folder)]
    const command = this.#options.serves === true ? ['serve'] : []
    return [
      ...command,
      '--cluster',
      folder,
      '--name',
      name,
      ...passphrase,
      ...(this.#options.words?.(name) ?? []),
    ]
  }

  #setStatus(slot: Slot, status: LocalStatus): void {
    slot.status = status
    this.#options.changed?.(shown(slot))
  }

  #slot(name: string): Slot {
    const names = this.#slots.map((slot) => slot.name)
    checkLocalName(name, names)
    return this.#slots[names.indexOf(name)] as Slot
  }
}

interface Sized extends LocalNodesOptions {
  readonly count: number
}

function shown({ name, folder, status, process }: Slot): LocalNode {
  return { name, folder, status, pid: process?.isOver === false ? process.pid : undefined, end: process?.end }
}

function repeatOption(option: string, values: readonly string[]): string[] {
  return values.flatMap((value) => [option, value])
}

function isOff(name: string): Fault {
  return new Fault('local-failed', `Cannot use the local node "${name}": it was not started`, {
    hint: 'Start it.',
  })
}

function tooMany(count: number): Fault {
  return new Fault(
    'argument-invalid',
    `Cannot start ${count} local nodes: 1 to ${localNodesMax} are possible`,
    {
      hint: `Give a whole number from 1 to ${localNodesMax}.`,
    },
  )
}
