// The devices that share a graph, and their content keys.
// Each device encrypts with a key of its own. When its set of members changes, it creates a new key and publishes
// its roster to the members only. Rosters merge by union, so no agreement is needed.
import { randomBytes } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { fold } from '../markup.ts'
import { authorOf, graphFeed } from '../store/feed-log.ts'
import { decrypt, encrypt, randomId } from './crypto.ts'
import type { Entry, FeedLog, StoredEntry } from '../store/feed-log.ts'

/** A device's public identity. */
export interface Peer {
  readonly id: string
  readonly name: string
  readonly exchangeKey: string
  readonly addresses: readonly string[]
}

interface RosterState {
  devices: Record<string, Peer>
  /** The last accepted entry of each removed device: the highest that any member had when it learned of the removal. */
  cutoffs: Record<string, number>
  keys: Record<string, Uint8Array>
  currentKey: string
}

/** `changed` may be emitted inside a transaction, so listeners must defer their work. */
export class Roster extends EventEmitter<{ changed: [] }> {
  readonly #log: FeedLog

  constructor(log: FeedLog, name: string) {
    super()
    this.#log = log
    const { id, exchangeKey } = log.keys
    if (log.read('roster') !== undefined) return
    this.#rotate({
      devices: { [id]: { id, name, exchangeKey, addresses: [] } },
      cutoffs: {},
      keys: {},
      currentKey: '',
    })
  }

  get state(): RosterState {
    return this.#log.read('roster') as RosterState
  }

  get self(): Peer {
    return this.state.devices[this.#log.keys.id] as Peer
  }

  /** The other devices that have not been removed. */
  get members(): Peer[] {
    return this.#membersOf(this.state)
  }

  /** Members and contacts: everyone with whom messages can be exchanged. */
  get peers(): Peer[] {
    const { devices } = this.state
    return [...this.members, ...this.#log.list<Peer>('contact').filter(({ id }) => !(id in devices))]
  }

  accepts(entry: Entry): boolean {
    return authorOf(entry.feed) in this.state.devices && !this.isPastCutoff(entry)
  }

  isPastCutoff({ feed, sequence }: Entry): boolean {
    return sequence > (this.state.cutoffs[authorOf(feed)] ?? Infinity)
  }

  /** Finds a device or contact by its name or the start of its ID. */
  find(name: string): Peer {
    const found = this.peers.filter(
      (peer) => fold(peer.name) === fold(name) || (name.length >= 6 && peer.id.startsWith(name)),
    )
    if (found.length === 1) return found[0] as Peer
    throw new Fault(
      'graph-peer-unknown',
      `${found.length === 0 ? 'No other' : 'More than one'} device or contact is named "${name}"`,
      {
        hint: 'Use a name or ID from "graph devices".',
      },
    )
  }

  putDevice(device: Peer): void {
    const { state } = this
    state.devices[device.id] = device
    this.#rotate(state)
  }

  putContact(contact: Peer): void {
    // Throws for an unusable key before it is stored.
    this.#log.keys.sharedKey(contact.exchangeKey)
    this.#log.write(`contact/${contact.id}`, contact)
    this.emit('changed')
  }

  /** Removes a device or a contact. */
  remove(id: string): void {
    const { state } = this
    this.#log.remove(`contact/${id}`)
    this.emit('changed')
    if (!(id in state.devices)) return
    state.cutoffs[id] ??= this.#log.head(graphFeed(id))
    this.#rotate(state)
  }

  /** Merges the rosters that members have addressed to this device. A merge can make further authors known. */
  mergeReceived(): void {
    const next = (): StoredEntry | undefined =>
      this.#log
        .pending('roster')
        .values()
        .map((position) => this.#log.at(position))
        .find((entry) => this.accepts(entry))
    for (let entry = next(); entry !== undefined; entry = next()) {
      this.#log.markProcessed(entry)
      this.#merge(entry)
    }
  }

  #merge({ feed, body }: Entry): void {
    const { state } = this
    const author = state.devices[authorOf(feed)]
    const box = (unpack(body) as Record<string, Uint8Array>)[this.#log.keys.id]
    if (author === undefined || box === undefined || author.id in state.cutoffs) return
    const other = unpack(decrypt(this.#log.keys.sharedKey(author.exchangeKey), box)) as RosterState
    const size = (): number => Object.keys(state.devices).length + Object.keys(state.cutoffs).length
    const sizeBefore = size()
    state.devices = { ...other.devices, ...state.devices, [author.id]: other.devices[author.id] ?? author }
    state.keys = { ...other.keys, ...state.keys }
    for (const [id, cutoff] of Object.entries(other.cutoffs))
      state.cutoffs[id] = Math.max(cutoff, state.cutoffs[id] ?? this.#log.head(graphFeed(id)))
    if (size() > sizeBefore) this.#rotate(state)
    else this.#save(state)
  }

  #membersOf({ devices, cutoffs }: RosterState): Peer[] {
    return Object.values(devices).filter(({ id }) => id !== this.#log.keys.id && !(id in cutoffs))
  }

  #rotate(state: RosterState): void {
    state.currentKey = randomId()
    state.keys[state.currentKey] = randomBytes(32)
    const boxes = this.#membersOf(state).map(({ id, exchangeKey }) => [
      id,
      encrypt(this.#log.keys.sharedKey(exchangeKey), pack(state)),
    ])
    this.#log.atomically(() => {
      if (boxes.length > 0) this.#log.append('graph', 'roster', pack(Object.fromEntries(boxes)))
      this.#save(state)
    })
  }

  #save(state: RosterState): void {
    this.#log.write('roster', state)
    this.emit('changed')
  }
}
