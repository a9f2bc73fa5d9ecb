// A clearing: before an actor sends from elsewhere, what it has sent from here must have arrived, or it would overtake itself.
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Link } from '../link/link.ts'
import type { ReplyTable } from '../rpc/reply-table.ts'
import type { RemoteRouter } from './remote-router.ts'
import type { RoutedMessage } from './routed-message.ts'

/** How many runtimes in a row may ask on, because they have sent on what was sent to them. */
export const clearingDepthMax = 4

/** How much of what was sent has arrived. `its`: whatever the root that is asked for has sent, and those below it; others' messages wait still. */
type Arrived = 'not' | 'its' | 'all'

const degrees: readonly Arrived[] = ['not', 'its', 'all']

function least(answers: readonly Arrived[]): Arrived {
  return degrees[Math.min(2, ...answers.map((answer) => degrees.indexOf(answer)))] ?? 'not'
}

export class Clearing {
  readonly #roads: RemoteRouter
  readonly #replies: ReplyTable
  /** The runtimes whose messages were sent on from here since they were last asked after. */
  readonly #strayed = new Set<number>()
  /** What is asked just now for a runtime whose messages were sent on. */
  readonly #underWay = new Map<number, Promise<Arrived>>()
  /** How many messages had been sent on a link when it was last known that all of them have arrived. */
  readonly #confirmed = new WeakMap<Link, number>()

  constructor(roads: RemoteRouter, replies: ReplyTable) {
    this.#roads = roads
    this.#replies = replies
  }

  /** Something that came from a runtime was sent on. */
  strayed(from: number): void {
    this.#strayed.add(from)
  }

  /** Whether something that comes from a root or from below it waits here for its way. */
  holdsFrom(rootPath: string): boolean {
    return this.#roads.holds((traveller) => {
      const from = senderOf(traveller)
      return from === rootPath || from?.startsWith(`${rootPath}/`) === true
    })
  }

  /** Whether all is clear already: nothing was sent since the others have last said so. */
  get isClear(): boolean {
    return [...this.#roads.links.values()].every((link) => this.#isConfirmed(link))
  }

  /**
   * Resolves once all that was sent from here so far has been read where it was sent to, and where it was sent on to. False if something from
   * a root waits on its way, for how long nobody knows.
   */
  async clear(rootPath: string): Promise<boolean> {
    return (await this.#clear(rootPath, 0)) !== 'not'
  }

  /** Answers a runtime how much of what it has sent here has found its way. */
  async answer(
    link: Link,
    id: number,
    { top: rootPath, depth }: { top: string; depth: number },
  ): Promise<void> {
    const { thread } = link
    const arrived = this.#arrived(thread, rootPath)
    if (arrived === 'not' || depth >= clearingDepthMax) {
      link.reply(id, this.#strayed.has(thread) ? 'not' : arrived)
      return
    }
    const before = depth === 0 ? this.#underWay.get(thread) : undefined
    const others = before === undefined ? 'all' : await before
    link.reply(id, least([arrived, others, await this.#clearFor(thread, rootPath, depth)]))
  }

  #arrived(thread: number, rootPath: string): Arrived {
    if (this.holdsFrom(rootPath)) return 'not'
    const waits = this.#roads.holds(
      (traveller) => traveller.type !== 'flush' && traveller.via?.includes(thread) === true,
    )
    return waits ? 'its' : 'all'
  }

  async #clear(rootPath: string, depth: number): Promise<Arrived> {
    const links = [...this.#roads.links.values()].filter((link) => !this.#isConfirmed(link))
    return least(await Promise.all(links.map((link) => this.#ask(link, rootPath, depth))))
  }

  /** Asks on for a runtime whose messages were sent on; others may ask for it meanwhile. */
  async #clearFor(thread: number, rootPath: string, depth: number): Promise<Arrived> {
    if (!this.#strayed.delete(thread)) return 'all'
    const answer = this.#clear(rootPath, depth + 1)
    this.#underWay.set(thread, answer)
    const arrived = await answer
    if (this.#underWay.get(thread) === answer) this.#underWay.delete(thread)
    if (arrived !== 'all') this.#strayed.add(thread)
    return arrived
  }

  #isConfirmed(link: Link): boolean {
    return link.isClosed || (this.#confirmed.get(link) ?? 0) === link.messagesSent
  }

  /** Also of a link whose reader has caught up: it may have sent on what it has read. */
  async #ask(link: Link, rootPath: string, depth: number): Promise<Arrived> {
    const { messagesSent } = link
    const arrived = await new Promise<Arrived>((resolve) => {
      // Who dies does not read any more, but nobody else will be sent what it was sent either.
      const id = this.#replies.open(
        {
          settle: (answer) => resolve(degrees.find((degree) => degree === answer) ?? 'not'),
          refuse: () => resolve('all'),
        },
        link.thread,
      )
      link.echo(new RemoteAddress(rootPath), id, depth)
    })
    if (arrived === 'all') this.#confirmed.set(link, messagesSent)
    return arrived
  }
}

function senderOf(traveller: RoutedMessage): string | undefined {
  if (traveller.type === 'message') return traveller.envelope.from?.path
  return traveller.type === 'offer' ? traveller.offer.envelope.from?.path : undefined
}
