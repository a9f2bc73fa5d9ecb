// Dispatches the RPCs that every thread serves.
import { booksOf } from './books.ts'
import { sharesOf } from './shares.ts'
import { surveyOf } from './survey.ts'
import { rootAt } from './uprooting.ts'
import { wardFacts } from '../entities/ward-facts.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Link } from '../../transports/link/link.ts'
import type { Desk } from '../../transports/link/reception.ts'
import type { VerbOrder } from '../verbs/verb-order.ts'
import type { Mover } from './mover.ts'
import type { Calls } from './orders.ts'
import type { Resident } from './resident.ts'
import type { Station } from './station.ts'

/** Supplied lazily, because the endpoint needs the handler first. */
export interface DeskParts {
  readonly resident: Resident
  readonly mover: Mover
  /** Runs an admin command. Absent on the main thread, which runs them directly. */
  verb?(order: VerbOrder): unknown
  /** Handles additional methods. */
  otherCall?(link: Link, verb: string, input: unknown): unknown
  otherNote?(link: Link, verb: string, input: unknown): void
}

export class ResidentDesk implements Desk {
  readonly #parts: () => DeskParts

  constructor(parts: () => DeskParts) {
    this.#parts = parts
  }

  call(link: Link, verb: string, input: unknown): unknown {
    const parts = this.#parts()
    const own = parts.otherCall?.(link, verb, input)
    return own === undefined ? this.answer(verb, input) : own
  }

  /** Also called directly by the main thread. Inputs are trusted to match `ThreadCalls`. */
  answer(verb: string, input: unknown): unknown {
    const { resident, mover, verb: run } = this.#parts()
    const { station } = resident
    switch (verb) {
      case 'spawn':
        return resident.spawn(input as Calls['spawn']['input'])
      case 'leave':
        return mover.leave(input as Calls['leave']['input'])
      case 'arrive': {
        const { order, captured } = input as Calls['arrive']['input']
        mover.arrive(order, captured)
        return null
      }
      case 'survey': {
        const { path, isWeighed } = input as Calls['survey']['input']
        return surveyOf(rootAt(station, { top: path }), { isWeighed })
      }
      case 'load':
        return resident.definitions.load(input as string)
      case 'stop':
        return stop(station)
      case 'ping':
        return null
      case 'evict': {
        const { name, count } = input as Calls['evict']['input']
        return resident.evict(name ?? undefined, count)
      }
      case 'lull':
        return resident.lull(input as Calls['lull']['input'])
      case 'wards':
        return [...resident.residents.wards()].map(wardFacts)
      case 'books':
        return booksOf(station.thread, station.runtime)
      case 'shares':
        return sharesOf(station.runtime)
      default:
        if (verb === 'verb' && run !== undefined) return run(input as Calls['verb']['input'])
        throw unknownVerb(verb)
    }
  }

  control(link: Link, verb: string, input: unknown): void {
    const { resident, otherNote } = this.#parts()
    if (!resident.take(verb, input)) otherNote?.(link, verb, input)
  }
}

/** Stops all actors and flushes a worker's appends. The main thread's journal stays open. */
async function stop({ runtime, thread }: Station): Promise<void> {
  await runtime.stop()
  runtime.close()
  if (thread > 0) await runtime.host.durability?.journal.close()
}

function unknownVerb(verb: string): Fault {
  return new Fault('call-unknown', `Cannot call "${verb}" on a thread: unknown method`, {
    hint: 'Report this as a bug of the runtime: all threads of a node run the same code.',
  })
}
