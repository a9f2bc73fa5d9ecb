// The messenger's encrypted records, and its mail to and from other devices.
import { pack, unpack } from 'msgpackr'
import { decrypt, encrypt } from '../keys/crypto.ts'
import { check } from './chat-check.ts'
import type { Peer } from '../keys/roster.ts'
import type { Entry, FeedLog } from '../store/feed-log.ts'

/** The longest chat message, in characters. */
export const chatMessageLengthMax = 16_384

export interface Group {
  readonly id: string
  /** Empty for a direct chat. */
  readonly name: string
  /** Only the owner changes the members, so commits never conflict. */
  readonly owner: string
  readonly members: readonly Peer[]
  readonly state: Uint8Array
  /** The feed suffix of the folder that last sent a message. */
  readonly sentBy?: string
}

export interface ChatMessage {
  /** Counts the messages of a chat in their order of arrival on this device. */
  readonly number: number
  readonly from: string
  readonly name: string
  readonly text: string
  readonly atMs: number
  /** Set if an agent sent it. */
  readonly agent?: string | undefined
}

export type Mail =
  | { kind: 'key-package'; id: string; bytes: Uint8Array }
  | {
      kind: 'welcome'
      id: string
      bytes: Uint8Array
      members: readonly Peer[]
      name: string
      keyPackage: string
    }
  | { kind: 'commit'; id: string; bytes: Uint8Array; members: readonly Peer[] }
  | { kind: 'message'; id: string; bytes: Uint8Array }

const padded = (number: number): string => String(number).padStart(16, '0')

export class ChatStore {
  readonly #log: FeedLog

  constructor(log: FeedLog) {
    this.#log = log
  }

  get groups(): Group[] {
    return this.#log.list('group')
  }

  group(id: string): Group | undefined {
    return this.#log.read(`group/${id}`)
  }

  save(group: Group): void {
    this.#log.write(`group/${group.id}`, group)
  }

  /** Both sides of a direct chat may create a group while offline, so such a chat has the other side's ID. */
  chatOf({ id, name, members }: Group): string {
    return name === '' ? (members.find((member) => member.id !== this.#log.keys.id)?.id ?? id) : id
  }

  messages(chat: string, limit: number, before: number = Number.MAX_SAFE_INTEGER): ChatMessage[] {
    return this.#log.list(`message/${chat}`, limit, padded(before))
  }

  addMessage(group: Group, content: Omit<ChatMessage, 'number'>): ChatMessage {
    const chat = this.chatOf(group)
    const message = { ...content, number: (this.messages(chat, 1)[0]?.number ?? 0) + 1 }
    this.#log.write(`message/${chat}/${padded(message.number)}`, message)
    return message
  }

  /** The outer encryption hides group names and members from relays. */
  send(to: Peer, mail: Mail): void {
    this.#log.append(to.id, 'mail', encrypt(this.#log.keys.sharedKey(to.exchangeKey), pack(mail)))
  }

  open(from: Peer, { body }: Entry): Mail {
    const mail = unpack(decrypt(this.#log.keys.sharedKey(from.exchangeKey), body)) as Mail
    if (!/^[\da-f]{24}$/.test(check.text(mail.id, 'id')) || !(mail.bytes instanceof Uint8Array))
      throw check.fault('the mail is malformed')
    return mail
  }
}
