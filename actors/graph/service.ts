// The app's state: a device with its agents, or the reason why it is locked.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, Mutex } from 'troupe'
import { createEmbedder } from 'troupe/search'
import { messageOf } from '../shared/values.ts'
import { Agents } from './agents/agents.ts'
import { startDevice, unlockDevice } from './device.ts'
import { Catalog } from './journal/catalog.ts'
import { GraphJournal, graphJournalWaitMsMax } from './journal/graph-journal.ts'
import { Keyring } from './keys/keyring.ts'
import { cannotReplace, commitMaster, finishReplacement, prepareMaster } from './keys/replace-master.ts'
import { noPassphraseWarning } from './keys/warnings.ts'
import type { AppContext } from 'troupe'
import type { EmbedderConfig } from 'troupe/search'
import type { Device, DeviceOptions } from './device.ts'

export interface GraphConfig extends Omit<DeviceOptions, 'embedder' | 'warn'> {
  readonly embedder?: EmbedderConfig | undefined
}

export interface OpenDevice extends Device {
  readonly agents: Agents
}

interface OpenState {
  readonly device: OpenDevice
  readonly master: Buffer
  readonly journal: GraphJournal | undefined
}

export class GraphService {
  readonly keyring: Keyring
  readonly #context: AppContext<GraphConfig>
  /** Undefined on a node without a journal, and on an untrusted node, which must not get the keys. */
  readonly #catalog: Catalog | undefined
  #open: OpenState | undefined
  #closedReason: unknown
  readonly #mutex = new Mutex()

  constructor(context: AppContext<GraphConfig>) {
    this.#context = context
    this.keyring = new Keyring(context.dataDir)
    const { cluster, journal } = context
    if (cluster.isStandalone ? journal !== undefined : cluster.isTrusted)
      this.#catalog = new Catalog(context, this.keyring)
  }

  /** A missing or wrong passphrase leaves the graph locked, so that it can be unlocked or recovered later. */
  async start(): Promise<void> {
    const { dataDir, config } = this.#context
    finishReplacement(dataDir)
    if (this.keyring.isNew) await this.#catalog?.fetchKeys(config.passphrase)
    try {
      await this.#refreshKeys()
      await this.#reopen(await unlockDevice(dataDir, config.passphrase))
      // A warning would also be printed by every command that runs without the service.
      if (!this.keyring.hasPassphrase) this.#context.log.info(noPassphraseWarning)
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'graph-locked') throw error
      this.#closedReason = error
    }
  }

  get isLocked(): boolean {
    return this.#open === undefined
  }

  get device(): OpenDevice {
    return this.#require().device
  }

  get journalProblem(): string | undefined {
    return this.#open?.journal?.problem
  }

  /** Waits until the journal has all changes. Resolves to false if it is unavailable. */
  async saved(withAttachments: boolean = false): Promise<boolean> {
    const journal = this.#open?.journal
    if (journal === undefined) return this.#catalog === undefined
    return (await journal.saved()) && (!withAttachments || journal.savedAttachments())
  }

  unlock(passphrase: string): Promise<void> {
    return this.#mutex.run(async () => {
      await this.#refreshKeys()
      const master = await this.keyring.unlock(passphrase)
      if (this.isLocked) await this.#reopen(master)
    })
  }

  /** Needs an unlocked graph or a recovery code. Returns a new recovery code. */
  setPassphrase(passphrase: string, recoveryCode?: string): Promise<string> {
    return this.#mutex.run(async () => {
      const master = recoveryCode === undefined ? this.#require().master : this.keyring.recover(recoveryCode)
      const mustReopen = this.isLocked || !this.keyring.hasPassphrase
      await this.keyring.setPassphrase(master, passphrase)
      if (mustReopen) await this.#reopen(master)
      return this.createRecoveryCode()
    })
  }

  /** Sets a passphrase together with a new master key. Returns a new recovery code. */
  replaceMaster(passphrase: string, mayLeaveChats: boolean): Promise<string> {
    return this.#mutex.run(async () => {
      const { cluster, dataDir } = this.#context
      const { device, master } = this.#require()
      if (!cluster.isStandalone)
        throw cannotReplace(
          'the nodes of a cluster share it',
          'Export the graph, and import it into a new cluster.',
        )
      const ties = [
        ...device.log.list<{ name: string }>('contact'),
        ...device.log.list<{ name: string }>('group'),
      ]
      const names = ties.map(({ name }) => name).filter((name) => name !== '')
      if (device.log.read('relay-token') !== undefined) names.push('the clients of this relay')
      if (names.length > 0 && !mayLeaveChats)
        throw cannotReplace(
          `this device would lose ${names.join(', ')}`,
          'Repeat with --leave-chats. Then invite them again.',
        )
      const next = await prepareMaster(dataDir, device.roster, passphrase)
      const { graph } = this.keyring.files
      await this.#close()
      try {
        commitMaster(dataDir, master, next)
      } finally {
        finishReplacement(dataDir)
        await this.#reopen(this.keyring.files.graph === graph ? master : next)
      }
      return this.createRecoveryCode()
    })
  }

  createRecoveryCode(): string {
    return this.keyring.createRecoveryCode(this.#require().master)
  }

  stop(): Promise<void> {
    return this.#mutex.run(async () => void (await this.#close()))
  }

  #require(): OpenState {
    if (this.#open === undefined) throw this.#closedReason
    return this.#open
  }

  /** Another node may have changed the passphrase. Without the journal, the folder's keys apply. */
  async #refreshKeys(): Promise<void> {
    if (this.#catalog === undefined || this.#context.cluster.isStandalone || !this.keyring.hasGraphId) return
    await this.#catalog.register(graphJournalWaitMsMax).catch((error: unknown) => {
      this.#context.log.warn(`Cannot compare the graph's keys with the journal's: ${messageOf(error)}`)
    })
  }

  async #reopen(master: Buffer): Promise<void> {
    await this.#close()
    const { cluster, dataDir, config, log, node } = this.#context
    const warn = (message: string): void => log.warn(message)
    const isEncrypted = this.keyring.hasPassphrase
    const catalog = this.#catalog
    let journal: GraphJournal | undefined
    const name = config.name ?? (cluster.isStandalone ? undefined : node.name)
    const options = {
      ...config,
      name,
      embedder: createEmbedder(config.embedder),
      warn,
      holdsSync: node.isHoldingWork,
    }
    const device = await startDevice(
      dataDir,
      master,
      options,
      catalog && {
        fillRoster: (roster) => journal?.mergeRosters(roster),
        fillLog: async (feedLog) => {
          journal = await GraphJournal.open(feedLog, {
            context: this.#context,
            catalog,
            keyring: this.keyring,
            master,
            onReplaced: () => this.#inBackground(device, () => this.#restoreAsNewDevice(master)),
            onProtected: () => isEncrypted || this.#inBackground(device, () => this.#reopen(master)),
          })
        },
      },
    )
    await journal?.start(device)
    this.#open = { device: { ...device, agents: new Agents(node, device, warn) }, master, journal }
  }

  async #restoreAsNewDevice(master: Buffer): Promise<void> {
    const { dataDir, log } = this.#context
    // The log is the only copy of changes that the journal lacks.
    if (!(await this.#close())) return this.#reopen(master)
    log.warn('Another node has taken over this graph device. Restoring the graph from the journal.')
    for (const file of ['log.sqlite-wal', 'log.sqlite']) rmSync(join(dataDir, file), { force: true })
    await this.#reopen(master)
  }

  /** Does nothing if `device` has been closed meanwhile. */
  #inBackground(device: Device, work: () => Promise<void>): void {
    this.#mutex
      .run(async () => (device.signal.aborted ? undefined : work()))
      .catch((error: unknown) => {
        this.#closedReason = error
        this.#context.log.error(`Cannot reopen the graph: ${messageOf(error)}`)
      })
  }

  /** Returns whether the journal has all changes. */
  async #close(): Promise<boolean> {
    const open = this.#open
    this.#open = undefined
    this.#closedReason = new Fault('graph-unavailable', 'The graph is being opened or closed', {
      hint: 'Retry in a moment.',
    })
    if (open === undefined) return true
    await using device = open.device
    await Promise.all([device.agents.stop(), device.folder.stop()])
    return (await open.journal?.stop()) ?? true
  }
}
