// Lets apps allow or deny each message that this node receives from another node.
//
// A closed cluster also denies every message of an untrusted node, unless something has opened its receiver.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { ackName, onceName, reliableName } from '../../../runtime/protocol/system-messages.ts'
import { callName, isControl } from '../../../runtime/protocol/call-message.ts'
import { spiffeId } from '../../../transports/libp2p/identity/node-name.ts'
import { stepName } from '../../../runtime/protocol/transaction-messages.ts'
import { nodeActorPath } from '../../hosting/directory/spawn-request.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { NodeKind } from '../../../runtime/contracts/transport.ts'
import type { Message } from '../../../runtime/protocol/call-message.ts'
import type { InboundFilter } from '../../../transports/routing/inbound.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

export interface SendingNode {
  readonly node: string
  /** The SPIFFE ID in its certificate. */
  readonly identity: string
  readonly kind: NodeKind
}

export interface RemoteMessage extends SendingNode {
  /** The recipient. */
  readonly path: string
  /** The name that the sender used, or `$stop` or `$kill`. */
  readonly message: string
  /** Nothing was sent: a diagnosis asks what the answer would be. */
  readonly isProbe?: boolean
}

/** Runs on the main thread. Anything but `true`, and an exception, denies the message. */
export type MessageFilter = (message: RemoteMessage) => boolean

interface FilteredCluster {
  readonly id: string
  readonly facts: Pick<ClusterFacts, 'member' | 'members' | 'setting' | 'under'>
}

/** A cluster setting, which a new cluster gets when it is founded. */
export const closedSetting = { key: 'troupe.untrusted', value: 'closed' } as const

type FilterDeps = Pick<ClusterDeps, 'coordinator' | 'definitions' | 'entityManager' | 'name'>

const wrapperNames: readonly string[] = [reliableName, callName, onceName]

export class MessageFilters implements InboundFilter {
  readonly #cluster: FilteredCluster
  readonly #filters = new Map<string, MessageFilter>()
  readonly #openings = new Map<string, MessageFilter>()
  #deps: FilterDeps | undefined

  constructor(cluster: FilteredCluster) {
    this.#cluster = cluster
  }

  /** A node can host actors before its apps have started, so it denies untrusted nodes until their filters are set. */
  install(deps: FilterDeps): void {
    const { coordinator, definitions } = (this.#deps = deps)
    coordinator.rootHost.endpoint.inbound.filter = this
    for (const { name, spec } of definitions.apps.values())
      if (spec.filtersMessages === true)
        this.set(name, ({ kind }) => kind === 'initial' || kind === 'trusted')
  }

  /** Adds or replaces a filter. A message needs every filter's approval, or becomes the dead letter `message-denied`. */
  set(name: string, filter: MessageFilter): void {
    this.#filters.set(name, filter)
  }

  delete(name: string): void {
    this.#filters.delete(name)
  }

  /** Lets untrusted nodes send the messages that `opens` accepts, even in a closed cluster. Filters still apply. */
  open(name: string, opens: MessageFilter): void {
    this.#openings.set(name, opens)
  }

  /** Whether untrusted nodes reach only what is opened to them. @internal */
  get isClosed(): boolean {
    return this.#cluster.facts.setting(closedSetting.key) === closedSetting.value
  }

  /** Whether an untrusted node may reach the actor although nothing has opened it. */
  isOpenByDefault(path: string): boolean {
    if (!this.isClosed || this.#deps === undefined) return !this.isClosed
    const { coordinator, definitions, entityManager } = this.#deps
    const definition =
      coordinator.directory.homes.under(path)?.order.definition ??
      this.#cluster.facts.under(path)?.definition.replace(/@\d+$/, '') ??
      entityManager.register.find(path)?.definition.name
    return definition !== undefined && definitions.allowsUntrustedNodes(definition)
  }

  /** The members as filters see them. */
  senders(): SendingNode[] {
    return Array.from(this.#cluster.facts.members(), (member) => this.#describe(member))
  }

  isTrusted(node: number): boolean {
    const member = this.#cluster.facts.member(-node)
    return member !== undefined && isTrusted(member)
  }

  allows(node: number, path: string, message: Message): boolean {
    if (this.#filters.size === 0 && (this.isTrusted(node) || !this.isClosed)) return true
    // These continue an exchange that was allowed, and name it by its ID.
    if (isControl(message.name) || message.name === ackName) return true
    const name = innermostName(message)
    const sender = this.#cluster.facts.member(-node)
    if (name === undefined || sender === undefined) return false
    return this.#accepts(sender, path, name)
  }

  /** The runtime's other messages reach no handler, so they need no mark. */
  isUntrusted(node: number, { name }: Message): boolean {
    if (this.isTrusted(node)) return false
    return !name.startsWith('$') || wrapperNames.includes(name) || name === stepName
  }

  readsPayload(name: string): boolean {
    return this.#filters.size > 0 && wrapperNames.includes(name)
  }

  wouldAllow(sender: Member, path: string, message: string): boolean {
    return this.#accepts(sender, path, message, { isProbe: true })
  }

  #accepts(sender: Member, path: string, message: string, marks?: Pick<RemoteMessage, 'isProbe'>): boolean {
    const remote = { path, message, ...this.#describe(sender), ...marks }
    try {
      const accepts = (filter: MessageFilter): boolean => Object.is(filter(remote), true)
      if (!this.#filters.values().every(accepts)) return false
      if (isTrusted(sender) || this.isOpenByDefault(path)) return true
      const asksStatus = message === 'status' && path === nodeActorPath(this.#deps?.name ?? '')
      return asksStatus || this.#openings.values().some(accepts)
    } catch {
      return false
    }
  }

  #describe({ name, kind, peer }: Member): SendingNode {
    return { node: name, kind, identity: spiffeId({ cluster: this.#cluster.id, kind, peer }) }
  }
}

/** Undefined if the wrappers are malformed. */
function innermostName(message: Message): string | undefined {
  let current: Partial<Message> = message
  for (let depth = 0; depth <= wrapperNames.length + 1 && typeof current.name === 'string'; depth++) {
    if (!wrapperNames.includes(current.name)) return current.name
    current = Object(current.payload) as Partial<Message>
  }
  return undefined
}
