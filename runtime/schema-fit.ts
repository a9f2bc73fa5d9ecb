// Compares the output types of schemas with the payload types of their handlers.
import type { Definition } from './actor.ts'

/** The definition in an item of an app's `entities`. */
export type Unwrapped<E> = E extends { readonly definition: infer D } ? D : E

/** The compatibilities with which schemas type a client, and are compared with their handlers. */
export type Checked = '0.6' | '0.7'

/** Those with which the same holds for a workflow's input, and a client may pass only JSON to a command or a read. */
export type FullyChecked = Exclude<Checked, '0.6'>

/** The types of a workflow's `start` schema, under a name that no message has, so that `'0.6'` ignores them. */
export type RunSchemas<Given, Parsed> = unknown extends Parsed
  ? unknown
  : { readonly $start: [Given, Parsed] }

/** A definition's schemas that count with the compatibility `V`. */
export type SchemasOf<P, V> = [V, P] extends [FullyChecked, { readonly $start: infer Types }]
  ? { start: Types }
  : P

type Misfits<D, V> =
  D extends Definition<never, infer _S, infer H, infer _B, infer _F, infer N, infer _V, infer _E, infer P>
    ? MisfitsOf<N, H, P> | ([V] extends [FullyChecked] ? RunMisfit<N, H, P> : never)
    : never

/** A function without an input fits any schema. */
type RunMisfit<N extends string, H, P> = [H, P] extends [
  { start(self: never, ...input: infer I): unknown },
  { readonly $start: [unknown, infer O] },
]
  ? [I[0]] extends [undefined]
    ? never
    : [O] extends [I[0]]
      ? never
      : `The start schema of ${N} does not fit the input of its function`
  : never

/** A schema without a known output is not compared. */
type MisfitsOf<N extends string, H, P> = {
  [K in keyof P & keyof H & string]: P[K] extends [unknown, infer O]
    ? unknown extends O
      ? never
      : H[K] extends (self: never, payload: O) => void
        ? never
        : `The schema of ${N}.${K} does not fit the payload type of its handler`
    : never
}[keyof P & keyof H & string]

/** The compatibility `V` or, so that the compiler shows them, the messages whose schemas and handlers disagree. */
export type IfSchemasFit<V, E> = [V] extends [Checked]
  ? [Misfits<Unwrapped<E>, V>] extends [never]
    ? V
    : Misfits<Unwrapped<E>, V>
  : V
