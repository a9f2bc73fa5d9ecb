// Records what another release's `upgrade`, `downgrade` or events have made of an actor's state. It only observes.
//
// Queries and indexes convert stored states too, and the functions are not told whose state they get. So a conversion
// is noted when the actor handles its first message with the other release, and has a state that it has never had.
import { replaceMember } from '../../determinism-guard.ts'
import { changesOf, digestOf, fieldsOf } from './fields.ts'
import { messageOf } from './recording.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Fields } from './fields.ts'
import type { Handled } from './recording.ts'

/** A failure undoes at most the last few changes of an actor. */
const statesKept = 16

interface Known {
  definition: ActorDefinition
  /** By digest, the latest last. */
  readonly states: Map<number, Fields>
}

export class ConversionRecorder implements Disposable {
  readonly #undo = new DisposableStack()
  readonly #known = new Map<string, Known>()
  /** The results of the functions, by the digest of the state that they were given. */
  readonly #results = new Map<number, Fields>()

  observe({ spec }: ActorDefinition): void {
    for (const name of ['upgrade', 'downgrade'] as const) {
      const convert = spec[name]
      if (convert === undefined || !Object.isExtensible(spec)) continue
      const observed = (state: unknown, version: number): unknown => {
        const given = digestOf(fieldsOf(state))
        const result = convert.call(spec, state, version)
        this.#results.set(given, fieldsOf(result))
        return result
      }
      // The signature of an index has the function's text, and the release check counts its parameters.
      Object.defineProperties(observed, {
        toString: { value: () => String(convert) },
        length: { value: convert.length },
        original: { value: convert },
      })
      this.#undo.defer(replaceMember(spec, name, observed))
    }
  }

  noteState(path: string, definition: ActorDefinition, state: Fields): void {
    const known: Known = this.#known.get(path) ?? { definition, states: new Map() }
    this.#known.set(path, Object.assign(known, { definition }))
    const { states } = known
    const digest = digestOf(state)
    states.delete(digest)
    states.set(digest, state)
    const [oldest = digest] = states.keys()
    if (states.size > statesKept) states.delete(oldest)
  }

  /** @param next a message whose handler is about to run on `state` @returns the conversion that has come before it */
  before(next: Handled, definition: ActorDefinition, state: Fields): Handled | undefined {
    const known = this.#known.get(next.to)
    if (known === undefined || known.definition === definition || known.states.has(next.stateBefore))
      return undefined
    const latestFirst = [...known.states].toReversed()
    // The state factory may have added fields since.
    const leadsHere = ([digest]: [number, Fields]): boolean =>
      this.#results
        .get(digest)
        ?.entries()
        .every(([field, text]) => state.get(field) === text) === true
    const [stateBefore, old] = latestFirst.find(leadsHere) ?? latestFirst[0] ?? [0, state]
    const [name, convert] = converterOf(known.definition, definition)
    return {
      ...next,
      ...messageOf(next.to, name, undefined),
      order: next.order - 0.5,
      from: undefined,
      caller: undefined,
      versions: [known.definition.version, definition.version],
      handler: Reflect.get(Object(convert) as object, 'original') ?? convert,
      stateBefore,
      changes: changesOf(old, state),
      outcome: 'returned',
    }
  }

  [Symbol.dispose](): void {
    this.#undo.dispose()
  }
}

function converterOf(
  from: ActorDefinition,
  { version, spec }: ActorDefinition,
): [name: string, convert: unknown] {
  if (version < from.version) return ['downgrade', Reflect.get(from.spec, 'downgrade')]
  if (version > from.version && spec.upgrade !== undefined) return ['upgrade', Reflect.get(spec, 'upgrade')]
  return spec.upcast === undefined ? ['reload', undefined] : ['upcast', Reflect.get(spec, 'upcast')]
}
