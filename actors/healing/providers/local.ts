// A provider that runs nodes as `troupe serve` processes on one machine.
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, Mutex, replaceFile } from 'troupe'
import * as v from 'valibot'
import { choice, flag, object, table } from '../../shared/schemas.ts'
import { parseSetting, settingInvalid, text, texts } from '../../shared/settings.ts'
import { MachineCpuGauge } from '../monitor/system-gauges.ts'
import { waitFor } from '../wait-for.ts'
import { isAlive, runTroupe, startTroupe, stopProcess } from './local-process.ts'
import type { AppContext } from 'troupe'
import type { ManagedNode, NodeProvider, RestartRequest } from './provider.ts'

/** How long a node of the local provider may take to start. */
const providerStartMsMax = 180_000

const fullCpuShare = 0.9

interface LocalOptions {
  /** The arguments of `troupe serve` for each release. */
  readonly releases: Readonly<Record<string, readonly string[]>>
  readonly release: string
  readonly isAttached: boolean
  /** Undefined with a PostgreSQL store, where nodes enrol with the cluster secret. */
  readonly clusterFolder: string | undefined
  readonly passphraseArgs: readonly string[]
}

interface Slot {
  readonly name: string
  readonly requestId: string
  release: string
  isEnrolled: boolean
  pid?: number | undefined
}

interface Inventory {
  readonly version: number
  lastNumber: number
  slots: Slot[]
}

/** Undefined on every node but the one that the setting names. */
export function openLocalProvider(settings: unknown, app: AppContext): NodeProvider | undefined {
  const schema = object({
    type: v.optional(text),
    node: text,
    releases: table(v.string(), texts),
    release: text,
    attached: v.nullish(flag, false),
  })
  const { node, releases, release, attached } = parseSetting('provider', schema, settings)
  parseSetting('provider.release', choice(Object.keys(releases)), release)
  const { enrolment } = app.cluster
  if (enrolment === undefined)
    throw settingInvalid('provider', 'local processes need a node started with --cluster or --store')
  if (node !== app.nodeName) return undefined
  const passphraseArgs =
    enrolment.passphraseFile === undefined ? [] : ['--passphrase-file', enrolment.passphraseFile]
  return new LocalProvider(app, {
    releases,
    release,
    isAttached: attached,
    clusterFolder: enrolment.folder,
    passphraseArgs,
  })
}

class LocalProvider implements NodeProvider {
  readonly #app: AppContext
  readonly #options: LocalOptions
  readonly #file: string
  readonly #cpu = new MachineCpuGauge()
  readonly #inventory: Inventory
  /** A call that is repeated after a failover must see the result of the first. */
  readonly #mutex = new Mutex()

  constructor(app: AppContext, options: LocalOptions) {
    this.#app = app
    this.#options = options
    this.#file = join(app.dataDir, 'nodes.json')
    const empty = { version: 1, lastNumber: 0, slots: [] }
    this.#inventory = existsSync(this.#file)
      ? (JSON.parse(readFileSync(this.#file, 'utf8')) as Inventory)
      : empty
    if (this.#inventory.version !== 1) throw this.#fault(`${this.#file} was written by a newer version`)
  }

  isFull(): boolean {
    return this.#cpu.read() > fullCpuShare
  }

  list(): Promise<ManagedNode[]> {
    const describe = async (slot: Slot): Promise<ManagedNode> => ({
      name: slot.name,
      release: slot.release,
      isRunning: await this.#isRunning(slot),
      instance: slot.pid?.toString(),
    })
    return this.#mutex.run(() => Promise.all(this.#inventory.slots.map(describe)))
  }

  add({ id, release }: { id: string; release?: string | undefined }, signal: AbortSignal): Promise<string> {
    return this.#mutex.run(async () => {
      const { slots } = this.#inventory
      let slot = slots.find(({ requestId }) => requestId === id)
      if (slot === undefined) {
        release ??= slots[0]?.release ?? this.#options.release
        this.#argsOf(release)
        slot = {
          name: `${this.#app.nodeName}-${++this.#inventory.lastNumber}`,
          requestId: id,
          release,
          isEnrolled: false,
        }
        slots.push(slot)
        this.#save()
      }
      if (!(await this.#isRunning(slot))) await this.#start(slot, signal)
      return slot.name
    })
  }

  /** The node's folder is kept, because it may hold the records of terminated actors. */
  remove(name: string): Promise<void> {
    return this.#mutex.run(async () => {
      const slot = this.#inventory.slots.find((one) => one.name === name)
      if (slot === undefined) return
      await this.#stop(slot)
      this.#inventory.slots = this.#inventory.slots.filter((one) => one !== slot)
      this.#save()
    })
  }

  restart(name: string, { release, instance }: RestartRequest, signal: AbortSignal): Promise<void> {
    return this.#mutex.run(async () => {
      const slot = this.#inventory.slots.find((one) => one.name === name)
      if (slot === undefined) throw this.#fault(`it does not manage the node "${name}"`)
      this.#argsOf(release ?? slot.release)
      const isReplaced = release === slot.release || (instance !== undefined && instance !== String(slot.pid))
      if (isReplaced && (await this.#isRunning(slot))) return
      await this.#stop(slot)
      slot.release = release ?? slot.release
      await this.#start(slot, signal)
    })
  }

  async close(): Promise<void> {
    if (!this.#options.isAttached) return
    await Promise.all(
      this.#inventory.slots.map((slot) =>
        stopProcess(this.#app.clock, slot.pid, this.#folderArg(slot), false),
      ),
    )
  }

  async #start(slot: Slot, signal: AbortSignal): Promise<void> {
    const { clusterFolder, passphraseArgs, isAttached } = this.#options
    const folder = this.#folderOf(slot)
    if (clusterFolder === undefined) mkdirSync(folder, { recursive: true })
    else if (!slot.isEnrolled) {
      rmSync(folder, { recursive: true, force: true })
      const token = await runTroupe(['cluster', 'token', clusterFolder, ...passphraseArgs], signal)
      await runTroupe(['cluster', 'join', folder, '-', ...passphraseArgs], signal, token)
      slot.isEnrolled = true
    }
    const [readyFile, logFile] = [join(folder, 'service.json'), join(folder, 'output.log')]
    rmSync(readyFile, { force: true })
    const identity = [this.#folderArg(slot), `--name=${slot.name}`, '--http=127.0.0.1:0']
    slot.pid = startTroupe(
      ['serve', ...identity, ...passphraseArgs, ...this.#argsOf(slot.release)],
      logFile,
      isAttached,
      this.#app.cluster.enrolment?.environment,
    )
    this.#save()
    await waitFor(
      this.#app.clock,
      async () => existsSync(readyFile) || !(await this.#isRunning(slot)),
      providerStartMsMax,
      signal,
    )
    if (!existsSync(readyFile))
      throw this.#fault(`${slot.name} did not start with ${slot.release}; see ${logFile}`)
  }

  /** A process that the cluster has removed is hung or cut off, and has nothing to hand over. */
  #stop(slot: Slot): Promise<void> {
    const isMember = this.#app.cluster.member(slot.name) !== undefined
    return stopProcess(this.#app.clock, slot.pid, this.#folderArg(slot), isMember)
  }

  #isRunning(slot: Slot): Promise<boolean> {
    return isAlive(slot.pid, this.#folderArg(slot))
  }

  #argsOf(release: string): readonly string[] {
    const { releases } = this.#options
    if (Object.hasOwn(releases, release)) return releases[release] ?? []
    throw this.#fault(`there is no release "${release}" (known: ${Object.keys(releases).join(', ')})`)
  }

  #folderOf({ name }: Slot): string {
    return join(this.#app.dataDir, 'nodes', name)
  }

  /** Identifies the process. A cluster folder is also the data folder. */
  #folderArg(slot: Slot): string {
    return `--${this.#options.clusterFolder === undefined ? 'data' : 'cluster'}=${this.#folderOf(slot)}`
  }

  #save(): void {
    replaceFile(this.#file, JSON.stringify(this.#inventory))
  }

  #fault(problem: string): Fault {
    return new Fault('provider-failed', `The local provider failed: ${problem}`, {
      hint: 'Check healing.provider.',
    })
  }
}
