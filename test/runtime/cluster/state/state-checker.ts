// Rebuilds a model from change events alone and checks the cluster state against it.
import { councilLevels } from '../../../../runtime/cluster/state/council-levels.ts'
import { writerOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { hosting } from '../../../../runtime/cluster/placement/hosting.ts'
import type { Applied } from '../../../../runtime/cluster/state/cluster-state.ts'
import type { ClusterChange } from '../../../../runtime/cluster/state/change.ts'
import type { ClusterFacts, Shard } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Home } from '../../../../runtime/cluster/state/home.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'

export class StateChecker {
  readonly flaws: string[] = []
  readonly #members = new Map<number, Member>()
  readonly #homes = new Map<string, Home>()
  /** The last epoch issued for each name. */
  readonly #epochs = new Map<string, number>()
  readonly #shardEpochs = new Map<number, number>()
  /** Shard holders according to the events. */
  readonly #runners = new Map<number, number>()
  /** The recipient of each handoff. It remains one after the handoff for as long as no member is eligible. */
  readonly #recipients = new Map<number, number>()
  #previousShards: readonly Shard[] = []
  /** A command raises the level after its other effects. */
  #previousLevel = 0
  readonly #leases = new Map<string, number>()
  readonly #settings = new Map<string, string>()
  #lastNumber = 0
  #view = 0

  hear(facts: ClusterFacts, { answer, changes }: Applied): void {
    if (answer.type === 'refused' && changes.length > 0) this.#complain('a refusal has changed something')
    for (const change of changes) this.#learn(facts, change)
    this.#compareMembers(facts)
    this.#compareHomes(facts)
    this.#checkKin(facts)
    this.#checkHomeless(facts)
    this.#checkShards(facts)
    this.#checkWriters(facts)
    const leases = [...facts.leases()]
    if (
      leases.length !== this.#leases.size ||
      leases.some(({ name, member }) => this.#leases.get(name) !== member)
    )
      this.#complain('the leases are others than was told')
    if (leases.some(({ member }) => !this.#members.has(member))) this.#complain('a non-member holds a lease')
    const settings = [...facts.settings()]
    if (
      settings.length !== this.#settings.size ||
      settings.some(([key, value]) => this.#settings.get(key) !== value)
    )
      this.#complain('the settings are others than was told')
  }

  #complain(what: string): void {
    this.flaws.push(what)
  }

  #learn(facts: ClusterFacts, change: ClusterChange): void {
    switch (change.type) {
      case 'journal-registered':
      case 'entity-type-placed':
      case 'replicas-changed':
        break
      case 'member-joined':
        if (change.member.number <= this.#lastNumber) this.#complain('a number was given again')
        this.#lastNumber = change.member.number
        this.#learnMember(change.member)
        return this.#learnView(change.view, true)
      case 'load-changed':
        if (this.#members.get(change.member.number) !== change.before)
          this.#complain('a member was not as it is said')
        return this.#learnMember(change.member)
      case 'member-changed': {
        const { member, before } = change
        if (this.#members.get(member.number) !== before) this.#complain('a member was not as it is said')
        this.#learnMember(member)
        return this.#learnView(change.view, member.status !== before.status || member.door !== before.door)
      }
      case 'member-ended':
        if (!this.#members.delete(change.member.number)) this.#complain('a non-member ended')
        for (const [shard, runner] of this.#runners)
          if (runner === change.member.number) this.#runners.delete(shard)
        this.#checkEnded(facts, change)
        return this.#learnView(change.view, true)
      case 'home-changed':
        return this.#learnHome(change)
      case 'home-settled':
        if (this.#homes.get(change.home.top)?.isSettled !== false || change.home.member === 0)
          this.#complain('a settled home settles')
        this.#homes.set(change.home.top, change.home)
        return undefined
      case 'shard-changed':
        return this.#learnShard(change)
      case 'lease-changed':
        if ((this.#leases.get(change.name) ?? 0) !== change.from) this.#complain('another held the lease')
        if (change.to === 0) this.#leases.delete(change.name)
        else {
          this.#leases.set(change.name, change.to)
          this.#learnEpoch(`lease ${change.name}`, change.epoch)
        }
        return undefined
      case 'setting-changed':
        if (change.value === undefined) this.#settings.delete(change.key)
        else this.#settings.set(change.key, change.value)
        return undefined
      case 'peer-revoked':
      case 'peer-pardoned':
        if (facts.isRevoked(change.peer) !== (change.type === 'peer-revoked')) this.#complain('wrong peers')
    }
  }

  #learnMember(member: Member): void {
    this.#members.set(member.number, member)
    for (const other of this.#members.values()) {
      if (other.number === member.number) continue
      if (other.name === member.name || other.peer === member.peer || other.uid === member.uid)
        this.#complain('two members are one')
    }
  }

  #learnView(view: number, isNew: boolean): void {
    if (view < this.#view || (isNew && view === this.#view)) this.#complain('the view did not rise')
    this.#view = view
  }

  #learnEpoch(name: string, epoch: number): void {
    if (epoch <= (this.#epochs.get(name) ?? 0)) this.#complain(`the epoch of ${name} did not rise`)
    this.#epochs.set(name, epoch)
  }

  #learnHome(change: ClusterChange & { readonly type: 'home-changed' }): void {
    const { top, from, to, epoch, cause, home } = change
    const before = this.#homes.get(top)
    if ((before?.member ?? 0) !== from) this.#complain(`"${top}" was with another`)
    if ((before === undefined) !== (cause === 'claimed')) this.#complain(`"${top}" is ${cause}`)
    if (cause === 'released' || cause === 'stopped') {
      this.#homes.delete(top)
      if (epoch !== before?.epoch) this.#complain(`"${top}" ended at another epoch`)
      if (cause === 'stopped' && home.onLoss !== 'stop') this.#complain(`"${top}" was stopped`)
      return
    }
    this.#learnEpoch(top, epoch)
    this.#homes.set(top, home)
    if (home.member !== to || home.epoch !== epoch) this.#complain(`"${top}" is not as it is said`)
    const target = this.#members.get(to)
    // An unassigned root may return to any member that can take it.
    if (to !== 0 && (target === undefined || (target.status === 'draining' && cause !== 'taken')))
      this.#complain(`"${top}" was assigned to an unknown member`)
    if (to !== 0 && home.node !== target?.name) this.#complain(`"${top}" has the wrong node`)
    if (home.isSettled !== (cause === 'claimed' || cause === 'moved'))
      this.#complain(`"${top}" is settled or not`)
    if (target !== undefined && (cause === 'lost' || cause === 'found'))
      this.#checkTaken(home, target, before)
  }

  /** Eligibility for automatic placement. */
  #checkTaken(home: Home, target: Member, before: Home | undefined): void {
    if (target.status !== 'up') this.#complain('a root went to one who is not up')
    if (hosting(target.hosts, home.definition) === 'none')
      this.#complain('a root went to one who does not host it')
    if (waits(home) && target.name !== before?.node) this.#complain('a root did not wait')
    if (!isTrusted(target) && !waits(home) && !this.#waits(home)) this.#complain('a root went to a stranger')
  }

  /** Whether a colocated root waits. */
  #waits({ top }: Home): boolean {
    const group = top.split('/')[0]!
    return [...this.#homes.values()].some((one) => one.top.split('/')[0] === group && waits(one))
  }

  #learnShard({ shard, from, to, epoch }: ClusterChange & { readonly type: 'shard-changed' }): void {
    const runner = this.#runners.get(shard) ?? 0
    if (from !== 0 && from !== runner) this.#complain(`shard ${shard} waits for one who does not have it`)
    if (from === to && to !== 0) this.#complain(`shard ${shard} waits for its own owner`)
    if (epoch < (this.#shardEpochs.get(shard) ?? 0)) this.#complain(`the epoch of shard ${shard} went back`)
    this.#shardEpochs.set(shard, epoch)
    if (from === 0 && to !== 0) this.#runners.set(shard, to)
    if (from === 0 && to === 0) this.#runners.delete(shard)
  }

  #compareMembers(facts: ClusterFacts): void {
    const members = [...facts.members()]
    const isSame =
      facts.view === this.#view &&
      facts.memberCount === members.length &&
      members.length === this.#members.size &&
      members.every((member) => {
        const { number, name, peer, uid } = member
        const found = [
          facts.memberByName(name),
          facts.memberByPeer(peer),
          facts.memberByUid(uid),
          facts.member(number),
        ]
        return this.#members.get(number) === member && found.every((one) => one === member)
      })
    if (!isSame) this.#complain('the members are others than was told')
    if (members.some((member) => facts.isRevoked(member.peer))) this.#complain('a revoked peer is a member')
  }

  #compareHomes(facts: ClusterFacts): void {
    const homes = [...facts.homes()]
    const isSame =
      homes.length === this.#homes.size &&
      facts.homeCount === homes.length &&
      homes.every((home) => this.#homes.get(home.top) === home && facts.home(home.top) === home)
    if (!isSame) this.#complain('the homes are others than was told')
    for (const number of [0, ...this.#members.keys()]) {
      const own = homes.filter(({ member }) => member === number)
      const said = [...facts.homesOf(number)]
      if (
        own.length !== said.length ||
        own.some((home) => !said.includes(home)) ||
        facts.homeCountOf(number) !== own.length
      )
        this.#complain(`member ${number} has other homes`)
    }
    for (const { top, member } of homes) {
      if (member !== 0 && !this.#members.has(member)) this.#complain(`"${top}" lives with one who is gone`)
      if (facts.under(`${top}/deep/er`)?.top !== top)
        this.#complain(`"${top}" is not found from a descendant`)
    }
  }

  #checkKin(facts: ClusterFacts): void {
    for (const one of this.#homes.values()) {
      const colocated = [...this.#homes.values()].filter(
        ({ top }) => top.startsWith(`${one.top}/`) || one.top.startsWith(`${top}/`),
      )
      if (colocated.some(({ member }) => member !== one.member))
        this.#complain(`the kin of "${one.top}" are parted`)
      const said = facts.kinOf(one.top)
      if (said.length !== colocated.length || colocated.some((home) => !said.includes(home)))
        this.#complain('wrong kin')
    }
  }

  /** No root stays unassigned if it has an eligible host, unless its records are only on journals that are away. */
  #checkHomeless(facts: ClusterFacts): void {
    for (const home of facts.homesOf(0)) {
      const colocated = [home, ...facts.kinOf(home.top)]
      const isAlone = colocated.length === 1
      if (!isAlone || home.onLoss !== 'rehome') continue
      const { inSync } = facts.replicas(home.top)
      if (inSync.length > 0 && inSync.every((node) => facts.replicaMember(node) === undefined)) continue
      const able = [...facts.members()].filter(
        (member) =>
          member.status === 'up' && isTrusted(member) && hosting(member.hosts, home.definition) !== 'none',
      )
      if (able.length > 0) this.#complain(`"${home.top}" is unassigned although a member could host it`)
    }
  }

  #checkWriters(facts: ClusterFacts): void {
    for (const now of facts.shards()) {
      const before = this.#previousShards[now.shard] ?? { owner: 0, from: 0 }
      const isRecorded =
        this.#previousLevel >= councilLevels.keptHandoffMail && writerOf(now) !== writerOf(before)
      // One command can complete a handoff and begin the next.
      const takenOver = now.from === 0 ? now.epoch : now.epoch - 1
      if (now.writerEpoch !== (isRecorded ? takenOver : before.writerEpoch))
        this.#complain(`shard ${now.shard} has a wrong writer epoch: ${JSON.stringify([before, now])}`)
    }
    this.#previousShards = facts.shards()
    this.#previousLevel = facts.formatLevel
  }

  #checkShards(facts: ClusterFacts): void {
    const owners = [...facts.members()].filter((member) => member.status === 'up' && isTrusted(member))
    const counts = new Map(owners.map(({ number }) => [number, 0]))
    for (const { shard, owner, from, target } of facts.shards()) {
      // A handoff that has begun keeps its recipient, and the shard moves on to its target afterwards, if it has one.
      const staysWithRecipient = owners.length === 0 && this.#recipients.get(shard) === owner
      if (from !== 0 || staysWithRecipient) this.#recipients.set(shard, owner)
      else this.#recipients.delete(shard)
      const destination = staysWithRecipient ? (target ?? 0) : from === 0 ? owner : (target ?? owner)
      if (owner !== 0 && !this.#members.has(owner)) this.#complain(`a non-member owns shard ${shard}`)
      const count = counts.get(destination)
      if (count === undefined && (destination !== 0 || owners.length > 0))
        this.#complain(`shard ${shard} has a wrong owner`)
      else counts.set(destination, (count ?? 0) + 1)
      const runner = this.#runners.get(shard) ?? 0
      const isRight = from === 0 ? runner === owner : runner === from && this.#members.has(from)
      if (!isRight) this.#complain(`shard ${shard} is run by ${runner}, not ${owner}, who waits for ${from}`)
    }
    counts.delete(0)
    const all = [...counts.values()]
    if (all.length > 0 && Math.max(...all) - Math.min(...all) > 1) this.#complain('the shards are uneven')
  }

  #checkEnded(
    facts: ClusterFacts,
    { ended, member }: ClusterChange & { readonly type: 'member-ended' },
  ): void {
    const had = [...this.#homes.values()].filter((home) => home.member === member.number).length
    if (ended.rehomed + ended.waiting + ended.stopped !== had)
      this.#complain('roots of the ended are missing')
    if (!facts.ended().includes(ended)) this.#complain('an end is not remembered')
  }
}

function waits({ onLoss }: Home): boolean {
  return onLoss === 'wait' || onLoss === 'follow'
}
