// What a user does with sync: invite, pair, remove, use relays, pause, and see who is online.
import { Fault } from 'troupe'
import { removalWarning } from '../keys/warnings.ts'
import { formatCode, parseCode } from './codes.ts'
import type { Peer, Roster } from '../keys/roster.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Replicator } from './replicator.ts'

/** How long pairing waits for the other graph device. */
const graphPairingMsDefault = 30_000
const requestIntervalMs = 100

export interface PeerStatus {
  readonly id: string
  readonly name: string
  readonly kind: 'device' | 'contact' | 'relay'
  readonly status: 'this device' | 'online' | 'offline' | 'removed'
  readonly problem: string | undefined
  /** The devices on which its removal would have to be repeated, because it was paired before this one. */
  readonly repeatRemovalOn: readonly string[]
  /** The name of the device that added it. Undefined for the first one, and for those paired by an earlier release. */
  readonly addedBy: string | undefined
  /** The names of the remaining devices that it added, directly or through others. */
  readonly added: readonly string[]
  /** The name of a removed device through which it came into the graph. */
  readonly addedByRemoved: string | undefined
}

export interface PairOptions {
  /** The code must be of this kind, so that adding a contact can never share notes. Default `device`. */
  readonly kind?: 'device' | 'contact'
  readonly timeoutMs?: number | undefined
}

export class Sync {
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #replicator: Replicator

  constructor(log: FeedLog, roster: Roster, replicator: Replicator) {
    this.#log = log
    this.#roster = roster
    this.#replicator = replicator
  }

  get isPaused(): boolean {
    return this.#log.read('paused') === true
  }

  get counters(): Readonly<Replicator['counters']> {
    return { ...this.#replicator.counters }
  }

  peers(): PeerStatus[] {
    const { connections, problems, relays } = this.#replicator
    const { devices, cutoffs, removalRequests, introducers } = this.#roster.state
    const online = new Set(
      [...connections.sessions]
        .filter(({ heads }) => heads.size > 0)
        .flatMap((session) => session.online.concat(session.peer)),
    )
    const addedByRemoved = new Map(
      Object.keys(cutoffs).flatMap((removed) =>
        this.#roster.introducedBy(removed).map(({ id }) => [id, devices[removed]?.name] as const),
      ),
    )
    const describe = (kind: PeerStatus['kind'], { id, name }: Pick<Peer, 'id' | 'name'>): PeerStatus => {
      const presence = online.has(id) ? 'online' : 'offline'
      const status = id === this.#log.keys.id ? 'this device' : id in cutoffs ? 'removed' : presence
      const remover = devices[removalRequests[id] ?? '']
      const request =
        remover !== undefined && !(remover.id in cutoffs)
          ? `${remover.name} has removed this device. Remove one of the two here.`
          : undefined
      return {
        id,
        name,
        kind,
        status,
        repeatRemovalOn: this.#roster.mustConfirmRemoval(id).map((member) => member.name),
        addedBy: devices[introducers[id]?.[0] ?? '']?.name,
        added: this.#roster.introducedBy(id).map((member) => member.name),
        addedByRemoved: addedByRemoved.get(id),
        problem:
          (id === this.#log.keys.id ? removalWarning(this.#roster.removedBy) : request) ??
          problems.get(id) ??
          (status === 'offline' ? connections.dialErrors.get(id) : undefined),
      }
    }
    return [
      ...Object.values(devices).map((device) => describe('device', device)),
      ...this.#roster.peers
        .filter(({ id }) => !(id in devices))
        .map((contact) => describe('contact', contact)),
      ...relays.map(({ id, addresses }) => describe('relay', { id, name: addresses.join(', ') })),
    ]
  }

  /** A device shares the whole graph; a contact can only chat. */
  async invite(
    kind: 'device' | 'contact' = 'device',
  ): Promise<{ code: string; expiresAtMs: number; isLocalOnly: boolean }> {
    await this.#connect()
    const { secret, expiresAtMs } = this.#replicator.pairing.invite(kind)
    const { id, addresses } = this.#roster.self
    const relays = this.#replicator.relays.map(formatCode)
    const isLocalOnly = relays.length === 0 && addresses.every((address) => address.startsWith('127.'))
    return { code: formatCode({ kind, id, secret, addresses, relays }), expiresAtMs, isLocalOnly }
  }

  /** Rejects with `graph-code-invalid`, `pairing-denied` or `pairing-unavailable`. */
  async pair(
    text: string,
    { kind = 'device', timeoutMs = graphPairingMsDefault }: PairOptions = {},
  ): Promise<Peer> {
    const code = parseCode(text, ['device', 'contact'])
    if (code.kind !== kind) {
      throw new Fault('graph-code-invalid', `This code adds a ${code.kind}, not a ${kind}`, {
        hint: 'A device shares all notes. For a contact, use --contact on both sides.',
      })
    }
    const { pairing, connections, relays } = this.#replicator
    const newRelays = code.relays
      .map((relay) => parseCode(relay, ['relay']))
      .filter(({ id }) => id !== this.#log.keys.id && !relays.some((known) => known.id === id))
    await this.#connect()
    for (const relay of newRelays) await this.addRelay(formatCode(relay))
    const request = pairing.request(code)
    const timer = setInterval(
      () => connections.sessions.forEach((session) => session.send(request)),
      requestIntervalMs,
    )
    try {
      const [peer] = await Promise.all([
        pairing.attempt(code, AbortSignal.timeout(timeoutMs)),
        connections.start(),
      ])
      return peer
    } catch (error) {
      for (const { id } of newRelays) this.remove(id)
      throw error
    } finally {
      clearInterval(timer)
    }
  }

  /**
   * Removes a relay, a contact or a device. Removing a device rotates the keys.
   * Returns the names of the devices on which the removal must be repeated, because the removed device is senior.
   */
  remove(name: string): string[] {
    const relay = this.#replicator.relays.find(
      ({ id, addresses }) => addresses.includes(name) || (name.length >= 6 && id.startsWith(name)),
    )
    const { id } = relay ?? this.#roster.find(name)
    const unconfirmed = this.#roster.mustConfirmRemoval(id)
    this.#roster.remove(id)
    this.#log.remove(`relay/${id}`)
    // A removed device no longer gets any feed. Its session stays open to tell it so.
    if (!(id in this.#roster.state.cutoffs))
      for (const session of this.#replicator.connections.sessions) if (session.peer === id) session.close()
    return unconfirmed.map((member) => member.name)
  }

  /** Makes this device a relay. `renew` invalidates the previous code. */
  async relayCode(renew: boolean = false): Promise<string> {
    await this.#connect()
    const { relay } = this.#replicator
    const secret = (renew ? undefined : relay.token) ?? relay.createToken()
    return formatCode({ ...this.#roster.self, kind: 'relay', secret, relays: [] })
  }

  async addRelay(text: string): Promise<void> {
    const code = parseCode(text, ['relay'])
    this.#log.write(`relay/${code.id}`, code)
    this.#replicator.problems.delete(code.id)
    this.#replicator.refresh()
    if (!this.isPaused) await this.#connect()
  }

  /** Goes offline until `resume`, also across restarts. */
  async pause(): Promise<void> {
    this.#log.write('paused', true)
    await this.#replicator.connections.stop()
  }

  async resume(): Promise<void> {
    this.#log.remove('paused')
    const { relay, pairing } = this.#replicator
    if (this.#replicator.targets().length > 0 || relay.token !== undefined || pairing.isInviting)
      await this.#connect()
  }

  async #connect(): Promise<void> {
    if (this.isPaused)
      throw new Fault('graph-sync-paused', 'Sync is paused on this device', {
        hint: 'Run "graph sync resume".',
      })
    await this.#replicator.connections.start()
  }
}
