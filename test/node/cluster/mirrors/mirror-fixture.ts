// The mirror components of several nodes on one clock, with the test acting as the council.
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { MirroredJournal } from '../../../../node/cluster/mirrors/mirrored-journal.ts'
import { Mirrors } from '../../../../node/cluster/mirrors/mirrors.ts'
import { StateFixture } from '../../../runtime/cluster/state/state-fixture.ts'
import { decodeReplicationMessage } from '../../../../node/cluster/mirrors/replication-protocol.ts'
import { supportedClusterVersion } from '../../../../runtime/cluster/state/cluster-version.ts'
import { recordVersions } from '../../../../node/cluster/mirrors/failover/record-versions.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'
import type { Claim } from '../../../../runtime/contracts/journal.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'

/** Longer than any unblocked operation. */
const calmMs = 50

export interface FixtureNode {
  readonly disk: MemoryJournal
  readonly journal: MirroredJournal
  readonly mirrors: Mirrors
}

export class MirrorFixture {
  readonly clock = new ManualClock()
  readonly town = new StateFixture()
  /** `member actor` of the copies that were set aside. */
  readonly setAside: string[] = []
  /** The types of the messages sent. */
  readonly sent: string[] = []
  isDroppingMessages = false
  /** RPC methods that fail. */
  readonly failing = new Set<string>()
  /** Delays the commit of replica set updates. */
  council: Promise<void> = Promise.resolve()
  /** By member number. */
  readonly #nodes = new Map<number, FixtureNode>()

  constructor() {
    for (const name of ['a', 'b', 'c']) this.town.join(name, { supportedLevel: supportedClusterVersion })
    for (const { number } of this.town.state.members()) {
      this.town.do({ type: 'journal', member: number, position: 1, condition: 'intact', importedTypes: [] })
      this.town.do({ type: 'up', number })
      this.#nodes.set(number, this.#open(number))
    }
  }

  node(number: number): FixtureNode {
    return this.#nodes.get(number)!
  }

  /** Commits a command and notifies all nodes except a lagging one. */
  decide(command: Command, behind = 0): CommandResult {
    const answer = this.town.do(command)
    for (const change of this.town.changes)
      for (const [number, { mirrors }] of this.#nodes) if (number !== behind) mirrors.changed(change)
    return answer
  }

  /** A node dies, and the council removes it. */
  async lose(number: number): Promise<void> {
    this.node(number).mirrors.close()
    this.#nodes.delete(number)
    this.decide({ type: 'remove', number, decision: { why: 'it is dead', atMs: 1, by: 0, facts: [] } })
    await this.calm()
  }

  async calm(): Promise<void> {
    await this.clock.advance(calmMs)
  }

  /** Starts a new incarnation of an actor. */
  async claim(member: number, id: string): Promise<Claim> {
    const recovered = this.node(member).journal.recover(id, undefined, () => undefined)
    await this.calm()
    return await recovered
  }

  /** Appends the next record. @returns a check for its acknowledgement */
  append(member: number, id: string, { epoch, seq }: Claim, byte = 1): () => boolean {
    let isAcked = false
    const next = {
      id,
      epoch,
      seq: seq + 1,
      kind: 'commit',
      atMs: 1,
      tags: [],
      body: Uint8Array.of(byte),
    } as const
    this.node(member).journal.append(next, (fault) => {
      isAcked = fault === undefined
    })
    return () => isAcked
  }

  /** Persists from a new incarnation and advances the clock. */
  async persist(member: number, id: string): Promise<() => boolean> {
    const isAcked = this.append(member, id, await this.claim(member, id))
    await this.calm()
    return isAcked
  }

  #open(number: number): FixtureNode {
    const { clock, town: fixture } = this
    const disk = new MemoryJournal(clock)
    const journal = new MirroredJournal(disk)
    const mirrors = new Mirrors({
      clock,
      journal: disk,
      count: 1,
      facts: () => fixture.state,
      member: () => number,
      // The test assigns the mirrors.
      propose: async (command) => {
        await this.council
        return command.type === 'mirror' ? { type: 'done', view: fixture.state.view } : this.decide(command)
      },
      calls: {
        ask: async (to, { name: method }, input) => {
          if (this.failing.has(method)) throw new Error('its disk is broken')
          if (method === 'move-bequeath') return await this.node(to).mirrors.sendTo(number, [input as string])
          return await recordVersions(
            { journal: this.node(to).disk, facts: () => fixture.state },
            input as string[],
          )
        },
      },
      setAside: async (id) => void this.setAside.push(`${number} ${id}`),
      warn: () => undefined,
      send: (to, bytes) => {
        this.sent.push(decodeReplicationMessage(bytes)!.type)
        if (this.isDroppingMessages) return true
        clock.alarm(clock.now() + 1, () => this.#nodes.get(to)?.mirrors.take(number, bytes))
        return true
      },
      catchUp: (run) => clock.soon(run),
      isEntity: () => false,
    })
    journal.mirroring = mirrors
    return { disk, journal, mirrors }
  }
}
