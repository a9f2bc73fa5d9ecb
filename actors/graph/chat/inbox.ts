// Processes received mail, and keeps every peer supplied with one-time MLS key packages.
import { record as anyObject, whole } from '../../shared/schemas.ts'
import { messageOf } from '../../shared/values.ts'
import { randomId } from '../keys/crypto.ts'
import { isStorageError } from '../store/database.ts'
import { authorOf } from '../store/feed-names.ts'
import { parsePeer } from '../sync/protocol.ts'
import { check, memberList } from './chat-check.ts'
import { chatMessageLengthMax, ChatStore } from './chat-store.ts'
import * as mls from './mls.ts'
import type { Peer, Roster } from '../keys/roster.ts'
import type { FeedLog, StoredEntry } from '../store/feed-log.ts'
import type { Group, Mail } from './chat-store.ts'

/** The most chats to which one peer can add a device while that device is offline. */
const chatKeyPackagesMax = 8

/** The writes that must be atomic with marking the mail as processed. */
type Effect = () => void

export class Inbox {
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #store: ChatStore
  readonly #warn: (message: string) => void

  constructor(log: FeedLog, roster: Roster, warn: (message: string) => void) {
    this.#log = log
    this.#roster = roster
    this.#store = new ChatStore(log)
    this.#warn = warn
  }

  async process(): Promise<void> {
    for (let hasProgressed = true; hasProgressed;) {
      hasProgressed = false
      // Messages of one sender in one group stay in order while the first of them waits.
      const waiting = new Set<string>()
      for (const position of this.#log.pending('mail')) {
        const entry = this.#log.at(position)
        const effect = await this.#read(entry, waiting)
        if (effect === undefined) continue
        this.#log.atomically(() => {
          effect()
          this.#log.markProcessed(entry)
        })
        hasProgressed = true
      }
    }
    for (const peer of this.#roster.peers) await this.#supply(peer)
  }

  async #supply(peer: Peer): Promise<void> {
    const length = chatKeyPackagesMax - this.#log.list(`own-package/${peer.id}`).length
    const packages = await Promise.all(Array.from({ length }, () => mls.createKeyPackage(this.#log.keys.id)))
    this.#log.atomically(() => {
      for (const own of packages) {
        const id = randomId()
        this.#log.write(`own-package/${peer.id}/${id}`, own)
        this.#store.send(peer, { kind: 'key-package', id, bytes: own.published })
      }
    })
  }

  /** Returns undefined if the mail must wait for other mail. */
  async #read(entry: StoredEntry, waiting: Set<string>): Promise<Effect | undefined> {
    const from = this.#roster.peers.find(({ id }) => id === authorOf(entry.feed))
    if (from === undefined) return undefined
    try {
      const mail = this.#store.open(from, entry)
      if (mail.kind === 'welcome') return await this.#join(from, mail)
      if (mail.kind === 'key-package') {
        if (mls.ownerOf(mail.bytes) !== from.id)
          throw check.fault('the key package belongs to another device')
        return () => this.#log.write(`peer-package/${from.id}/${mail.id}`, mail)
      }
      const group = this.#store.group(mail.id)
      if (group === undefined || waiting.has(from.id + mail.id) || mls.isEarly(group.state, mail.bytes)) {
        waiting.add(from.id + mail.id)
        return undefined
      }
      return await (mail.kind === 'commit'
        ? this.#commit(from, group, mail)
        : this.#message(from, group, mail))
    } catch (error) {
      if (isStorageError(error)) throw error
      return () => this.#warn(`Dropped a chat message from ${from.id.slice(0, 8)}: ${messageOf(error)}`)
    }
  }

  async #join(from: Peer, mail: Mail & { kind: 'welcome' }): Promise<Effect> {
    const record = `own-package/${from.id}/${mail.keyPackage}`
    const own = this.#log.read<mls.OwnKeyPackage>(record)
    if (own === undefined || (this.#store.group(mail.id)?.owner ?? from.id) !== from.id)
      throw check.fault('the welcome is not valid')
    const name = check.text(mail.name, 'name')
    const members = name === '' ? [from, this.#roster.self] : this.#parseMembers(mail.members)
    const state = await mls.join(mail.bytes, own)
    return () => {
      this.#log.remove(record)
      this.#save({ id: mail.id, name, owner: from.id, members, state, sentBy: this.#log.suffix })
    }
  }

  async #commit(from: Peer, group: Group, mail: Mail & { kind: 'commit' }): Promise<Effect> {
    if (from.id !== group.owner || group.name === '')
      throw check.fault('only the owner of a group changes its members')
    const members = this.#parseMembers(mail.members)
    const isMember = members.some(({ id }) => id === this.#log.keys.id)
    const { state } = isMember ? await mls.unprotect(group.state, mail.bytes) : group
    return () => this.#save({ ...group, members, state })
  }

  async #message(from: Peer, group: Group, mail: Mail): Promise<Effect> {
    if (!group.members.some(({ id }) => id === from.id)) throw check.fault('the sender is not a member')
    const { state, text } = await mls.unprotect(group.state, mail.bytes)
    const content = check.parse(anyObject, JSON.parse(text ?? 'null'), 'a message')
    if (content['from'] !== from.id) throw check.fault('the message has another sender')
    const message = {
      from: from.id,
      name: from.name,
      text: check.text(content['text'], 'text', chatMessageLengthMax),
      atMs: Math.min(check.parse(whole(0), content['atMs'], 'atMs'), Date.now()),
      agent: content['agent'] === undefined ? undefined : check.name(content['agent'], 'agent'),
    }
    return () => {
      this.#store.save({ ...group, state })
      this.#store.addMessage(group, message)
    }
  }

  #parseMembers(given: unknown): Peer[] {
    const members = check.parse(memberList, given, 'members').map(parsePeer)
    // Throws for an unusable key.
    for (const { exchangeKey } of members) this.#log.keys.sharedKey(exchangeKey)
    return members
  }

  /** New members become contacts, so that messages reach them while the owner is offline. */
  #save(group: Group): void {
    const known = [this.#roster.self, ...this.#roster.peers, ...(this.#store.group(group.id)?.members ?? [])]
    for (const member of group.members)
      if (!known.some(({ id }) => id === member.id)) this.#roster.putContact(member)
    this.#store.save(group)
  }
}
