// Direct and group chats. A new MLS state is stored in one transaction with the mail that it produced.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault, Mutex } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { BackgroundTask } from '../background-task.ts'
import { randomId } from '../keys/crypto.ts'
import { check, memberList } from './chat-check.ts'
import { chatMessageLengthMax, ChatStore } from './chat-store.ts'
import type { Peer, Roster } from '../keys/roster.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { ChatMessage, Group, Mail } from './chat-store.ts'

/** How long a new chat waits for the keys of a peer that has just been paired. */
const chatKeyWaitMsMax = 20_000
/** The most messages that a device can have sent in a chat after the backup from which it is restored. */
const chatRestoredMessagesMax = 100

export interface Chat {
  readonly id: string
  readonly name: string
  readonly kind: 'direct' | 'group'
  readonly members: readonly string[]
  readonly isOwner: boolean
}

export class Messenger {
  readonly inbox: BackgroundTask
  readonly #log: FeedLog
  readonly #roster: Roster
  readonly #store: ChatStore
  readonly #mutex = new Mutex()

  constructor(log: FeedLog, roster: Roster, warn: (message: string) => void) {
    this.#log = log
    this.#roster = roster
    this.#store = new ChatStore(log)
    this.inbox = new BackgroundTask(
      () => this.#mutex.run(() => this.#processInbox(warn)),
      (error) => warn(`Cannot read chat messages: ${messageOf(error)}`),
    )
    roster.on('changed', () => this.inbox.request())
  }

  list(): Chat[] {
    const groups = this.#store.groups.filter(({ name }) => name !== '')
    return [
      ...this.#roster.peers.map(({ id, name }): Chat => ({
        id,
        name,
        kind: 'direct',
        members: [name],
        isOwner: false,
      })),
      ...groups.map(({ id, name, members, owner }): Chat => ({
        id,
        name,
        kind: 'group',
        members: members.map((member) => member.name),
        isOwner: owner === this.#log.keys.id,
      })),
    ]
  }

  /** The last messages, oldest first. `chat` is the name or ID of a group, device or contact. */
  messages(chat: string, limit: number = 100, before?: number): ChatMessage[] {
    return this.#store.messages(this.#find(chat).id, limit, before)
  }

  /** Resolves when the message is stored on this device. It is delivered when there is a connection. */
  async send(to: string, text: string, agent?: string): Promise<ChatMessage> {
    if (check.text(text, 'a message', chatMessageLengthMax).trim() === '')
      throw check.fault('the message is empty')
    const { id } = this.#find(to)
    const existing = (): Group | undefined =>
      this.#store.groups.find((group) => this.#store.chatOf(group) === id)
    if (existing() === undefined) await this.#waitForKeys([id])
    return this.#mutex.run(async () => {
      const group = existing() ?? (await this.#create('', [this.#roster.find(id)]))
      const { self } = this.#roster
      if (!group.members.some((member) => member.id === self.id))
        throw check.fault('this device was removed from the group')
      const content = { from: self.id, text, atMs: Date.now(), agent }
      const { protect } = await import('./mls.ts')
      const { suffix } = this.#log
      let current = group.state
      // Recipients reject a message key twice, and a restored device may have used its next ones already.
      if ((group.sentBy ?? '') !== suffix)
        for (let count = 0; count < chatRestoredMessagesMax; count++)
          current = (await protect(current, '')).state
      const { state, message } = await protect(current, JSON.stringify(content))
      return this.#log.atomically(() => {
        this.#store.save({ ...group, state, sentBy: suffix })
        this.#broadcast(group, { kind: 'message', id: group.id, bytes: message })
        return this.#store.addMessage(group, { ...content, name: self.name })
      })
    })
  }

  async createGroup(name: string, members: readonly string[]): Promise<Chat> {
    check.name(name, 'the name')
    const peers = await this.#waitForKeys(members)
    return this.#mutex.run(async () => {
      if (this.list().some((chat) => chat.name === name)) throw check.fault(`the name "${name}" is taken`)
      return this.#find((await this.#create(name, peers)).id)
    })
  }

  /** Starts a new epoch: added members cannot read earlier messages, nor removed ones later messages. */
  async changeGroup(
    chat: string,
    { add = [], remove = [] }: { add?: readonly string[]; remove?: readonly string[] },
  ): Promise<Chat> {
    const { id, isOwner } = this.#find(chat)
    if (!isOwner) throw check.fault('only the creator of a group changes its members')
    const added = await this.#waitForKeys(add)
    const removed = remove.map((name) => this.#roster.find(name).id)
    await this.#mutex.run(() => this.#commit(this.#store.group(id) as Group, added, removed))
    return this.#find(id)
  }

  async stop(): Promise<void> {
    await this.inbox.stop()
    await this.#mutex.run(() => {})
  }

  async #processInbox(warn: (message: string) => void): Promise<void> {
    const { peers, self } = this.#roster
    if (peers.length === 0) return
    const { Inbox } = await import('./inbox.ts')
    await new Inbox(this.#log, this.#roster, warn).process()
    const known = new Set([self, ...this.#roster.peers].map(({ id }) => id))
    for (const group of this.#store.groups.filter(({ owner, name }) => owner === self.id && name !== '')) {
      const removed = group.members.map(({ id }) => id).filter((id) => !known.has(id))
      if (removed.length > 0) await this.#commit(group, [], removed)
    }
  }

  async #create(name: string, peers: readonly Peer[]): Promise<Group> {
    const { self } = this.#roster
    const id = randomId()
    const state = await (await import('./mls.ts')).createGroup(id, self.id)
    return this.#commit(
      { id, name, owner: self.id, members: [self], state, sentBy: this.#log.suffix },
      peers,
      [],
    )
  }

  async #commit(group: Group, peers: readonly Peer[], removed: readonly string[]): Promise<Group> {
    const { id, name } = group
    const added = peers.filter((peer) => !group.members.some((member) => member.id === peer.id))
    const members = [...group.members.filter((member) => !removed.includes(member.id)), ...added]
    check.parse(memberList, members, 'members')
    const invited = added.map((peer) => ({ peer, keyPackage: this.#keyPackageOf(peer) }))
    const { changeMembers } = await import('./mls.ts')
    const { state, commit, welcome } = await changeMembers(
      group.state,
      invited.map(({ keyPackage }) => keyPackage.bytes),
      removed,
    )
    const changed = { ...group, members, state }
    this.#log.atomically(() => {
      this.#store.save(changed)
      this.#broadcast(group, { kind: 'commit', id, members, bytes: commit })
      for (const { peer, keyPackage } of invited) {
        this.#log.remove(`peer-package/${peer.id}/${keyPackage.id}`)
        this.#store.send(peer, {
          kind: 'welcome',
          id,
          name,
          members,
          keyPackage: keyPackage.id,
          bytes: welcome as Uint8Array,
        })
      }
    })
    return changed
  }

  #broadcast({ members }: Group, mail: Mail): void {
    for (const peer of this.#roster.peers)
      if (members.some(({ id }) => id === peer.id)) this.#store.send(peer, mail)
  }

  #keyPackageOf({ id, name }: Peer): Mail {
    const [keyPackage] = this.#log.list<Mail>(`peer-package/${id}`, 1)
    if (keyPackage !== undefined) return keyPackage
    throw new Fault(
      'chat-unavailable',
      `Cannot start a chat with ${name}: no unused key of theirs is on this device`,
      { hint: 'Try again after they have been online.' },
    )
  }

  async #waitForKeys(names: readonly string[]): Promise<Peer[]> {
    const ids = [...new Set(names.map((name) => this.#roster.find(name).id))]
    const deadlineMs = Date.now() + chatKeyWaitMsMax
    while (Date.now() < deadlineMs && ids.some((id) => this.#log.list(`peer-package/${id}`, 1).length === 0))
      await sleep(50)
    return ids.map((id) => this.#roster.find(id))
  }

  #find(name: string): Chat {
    const chats = this.list()
    const byId = chats.filter(({ id }) => name.length >= 6 && id.startsWith(name))
    const found = byId.length > 0 ? byId : chats.filter((chat) => chat.name === name)
    if (found.length === 1) return found[0] as Chat
    throw new Fault(
      'chat-unknown',
      `${found.length === 0 ? 'No' : 'More than one'} chat is named "${name}"`,
      { hint: 'Use a name or ID from "graph chats".' },
    )
  }
}
