// Restores a graph folder from the journal, and copies every later change to the journal in the background.
// Writes are committed locally first, so they do not depend on the journal being available.
import { Fault, withRetry } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { BackgroundTask } from '../background-task.ts'
import { whileRestoring } from './catalog.ts'
import { journalChunks } from './journal-chunks.ts'
import { JournalReplica } from './journal-replica.ts'
import type { AppContext } from 'troupe'
import type { Remote } from '../attachments/transfers.ts'
import type { Device } from '../device.ts'
import type { Keyring } from '../keys/keyring.ts'
import type { Roster } from '../keys/roster.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Catalog } from './catalog.ts'
import type { Claim } from './entities.ts'

/** How long graph commands wait for an unavailable journal. Later ones do not wait until it is back. */
export const graphJournalWaitMsMax = 5_000
const pollMs = 250
const registerIntervalMs = 3_000

type Waiter = (isSaved: boolean) => void

export interface GraphJournalOptions {
  readonly context: AppContext
  readonly catalog: Catalog
  readonly keyring: Keyring
  readonly master: Uint8Array
  /** Called when another node has taken over this device, once the journal has all of its notes. */
  readonly onReplaced: () => void
  /** Called after each comparison of the keys while they have a passphrase, which another node may have set. */
  readonly onProtected: () => unknown
}

export class GraphJournal {
  readonly #options: GraphJournalOptions
  readonly #log: FeedLog
  readonly #claim: Claim
  readonly #replica: JournalReplica
  readonly #task: BackgroundTask
  readonly #stopped = new AbortController()
  readonly #waiters = new Set<Waiter>()
  #chunks: Remote | undefined
  #wasRestored = false
  #device: Device | undefined
  #timer: NodeJS.Timeout | undefined
  #registered: { readonly revision: number; readonly atMs: number } | undefined
  #mustPull = true
  #problem: string | undefined

  /** Brings the log up to date. An empty log needs the journal; any other opens without it. */
  static async open(log: FeedLog, options: GraphJournalOptions): Promise<GraphJournal> {
    const { context, catalog } = options
    const isEmpty = log.readLocal('claim') === undefined && log.read('roster') === undefined
    if (isEmpty) {
      const claim = await catalog.claim()
      log.atomically(() => {
        log.continueAs(claim.slot)
        log.writeLocal('claim', claim)
        log.writeLocal('restoring', true)
      })
    }
    const journal = new GraphJournal(log, options)
    const replica = journal.#replica
    const pull = (): Promise<boolean> => replica.pull(graphJournalWaitMsMax)
    if (replica.isRestoring) {
      while (!(await withRetry(pull, whileRestoring(context))));
      replica.finishRestoring()
      journal.#wasRestored = true
    } else {
      try {
        while (!(await pull()));
      } catch (error) {
        if (Fault.is(error) && error.code === 'graph-format-unsupported') throw error
        journal.#fail(error)
      }
    }
    return journal
  }

  private constructor(log: FeedLog, options: GraphJournalOptions) {
    const { context, keyring, master } = options
    this.#options = options
    this.#log = log
    // A folder that was created without a journal is the first device of its graph.
    this.#claim = log.readLocal('claim') ?? { slot: 0, generation: 0 }
    this.#replica = new JournalReplica({
      node: context.node,
      log,
      graph: keyring.files.graph,
      master,
      claim: this.#claim,
      warn: (message) => context.log.warn(message),
    })
    this.#task = new BackgroundTask(
      () => this.#synchronize(),
      (error) => this.#fail(error),
    )
  }

  /** Why the journal is unavailable, if it is. */
  get problem(): string | undefined {
    return this.#problem
  }

  /** Gives the roster the devices and keys that have arrived through the journal. */
  mergeRosters(roster: Roster): void {
    this.#log.atomically(() => {
      for (const { author, state } of this.#replica.takeRosters()) roster.mergeSibling(author, state)
      roster.mergeReceived()
    })
  }

  async start(device: Device): Promise<void> {
    const isClustered = !this.#options.context.cluster.isStandalone
    this.#device = device
    this.#log.on('changed', () => this.#task.request())
    this.#timer = setInterval(() => {
      this.#mustPull ||= isClustered
      if (isClustered || this.#problem !== undefined) this.#task.request()
    }, pollMs).unref()
    this.#task.request()
    const { transfers } = device.graph.attachments
    this.#chunks = journalChunks(this.#options.context, device, graphJournalWaitMsMax)
    transfers.add(this.#chunks)
    if (this.#wasRestored) await transfers.run()
  }

  /** Like `saved`, for attachments. */
  async savedAttachments(): Promise<boolean> {
    if (this.#chunks === undefined) return false
    return (await this.#device?.graph.attachments.transfers.copyTo(this.#chunks)) === true
  }

  /** Resolves to true when the journal has all earlier changes, or to false while it is unavailable. */
  saved(): Promise<boolean> {
    if (this.#problem !== undefined || this.#stopped.signal.aborted) return Promise.resolve(false)
    this.#task.request()
    return new Promise((resolve) => this.#waiters.add(resolve))
  }

  /** Resolves to true if the journal has all changes. */
  async stop(): Promise<boolean> {
    clearInterval(this.#timer)
    const isSaved = await this.saved()
    // A stopped lone node may be backed up next.
    if (isSaved && this.#options.context.cluster.isStandalone) await this.savedAttachments()
    this.#stopped.abort()
    await this.#task.stop()
    this.#resolveWaiters(false)
    this.#replica.saveProgress()
    return isSaved
  }

  async #synchronize(): Promise<void> {
    const device = this.#device as Device
    const { context, onReplaced } = this.#options
    const { signal } = this.#stopped
    const retry = { forMs: graphJournalWaitMsMax, signal }
    do signal.throwIfAborted()
    while (!(await withRetry(() => this.#step(device), retry)))
    if (this.#problem !== undefined) context.log.info('The journal has all changes of the graph again')
    this.#problem = undefined
    if (this.#replica.isReplaced) onReplaced()
  }

  /** Makes one request, or resolves to true if the journal has everything. */
  async #step(device: Device): Promise<boolean> {
    if (this.#isRegistrationDue) await this.#register()
    const replica = this.#replica
    const { feeds } = device.roster
    const waiters = [...this.#waiters]
    const isSaved = replica.mark(feeds)
    const isIdle = isSaved() && !this.#mustPull
    if (!isSaved()) await replica.push(feeds, graphJournalWaitMsMax)
    else if (!isIdle) await replica.pull(graphJournalWaitMsMax)
    this.#mustPull = false
    if (replica.takeReceived()) this.#applyReceived(device)
    if (isSaved()) this.#resolveWaiters(true, waiters)
    return isIdle
  }

  get #isRegistrationDue(): boolean {
    const { keyring, context } = this.#options
    const last = this.#registered
    if (last?.revision !== keyring.files.revision) return true
    return !context.cluster.isStandalone && performance.now() > last.atMs + registerIntervalMs
  }

  async #register(): Promise<void> {
    const { catalog, keyring, context, onProtected } = this.#options
    const { revision } = keyring.files
    const replacements = await catalog.register(graphJournalWaitMsMax, this.#claim)
    this.#registered = { revision, atMs: performance.now() }
    if (!keyring.hasPassphrase) return
    // Replaced keys would open the graph without the passphrase, or with an earlier one.
    if (replacements !== (this.#log.readLocal('erased') ?? 0)) {
      await context.journal?.eraseDeleted()
      this.#log.writeLocal('erased', replacements)
    }
    onProtected()
  }

  #applyReceived({ roster, graph, chat }: Device): void {
    this.mergeRosters(roster)
    graph.applyAfterAttachments()
    chat.inbox.request()
  }

  #fail(error: unknown): void {
    if (this.#problem === undefined)
      this.#options.context.log.warn(
        `Graph changes stay on this node until the journal is available: ${messageOf(error)}`,
      )
    this.#problem = messageOf(error)
    this.#resolveWaiters(false)
  }

  #resolveWaiters(isSaved: boolean, waiters: readonly Waiter[] = [...this.#waiters]): void {
    for (const resolve of waiters) {
      this.#waiters.delete(resolve)
      resolve(isSaved)
    }
  }
}
