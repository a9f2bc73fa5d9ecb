// Compares the output types of schemas with the payload types of their handlers.
import type { Definition } from './actor.ts'

/** The definition in an item of an app's `entities`. */
export type Unwrapped<E> = E extends { readonly definition: infer D } ? D : E

/** The compatibilities with which schemas type a client, and are compared with their handlers. */
export type Checked = '0.6' | '0.7' | '0.8'

/** Those with which the same holds for a workflow's input, and a client may pass only JSON to a command or a read. */
export type FullyChecked = Exclude<Checked, '0.6'>

/**
 * A workflow has the types of its `start` schema under a name that no message has, so that `'0.6'` ignores them. They are
 * in a union with `object`, so that workflows with different schemas can replace each other.
 */
type RunSchemas<P> = P extends { readonly $start: infer Types } ? KnownStart<Extract<Types, SchemaTypes>> : P

type SchemaTypes = [input: unknown, output: unknown]

type KnownStart<T extends SchemaTypes> = unknown extends T[1] ? unknown : { start: [T[0], T[1]] }

/** A definition's schemas that count with the compatibility `V`. */
export type SchemasOf<P, V> = [V] extends [FullyChecked] ? RunSchemas<P> : P

type Misfits<D, V> =
  D extends Definition<never, infer _S, infer H, infer _B, infer _F, infer N, infer _V, infer _E, infer P>
    ? MisfitsOf<N, H, P> | ([V] extends [FullyChecked] ? RunMisfit<N, H, P> : never)
    : never

/** A function without an input fits any schema. */
type RunMisfit<N extends string, H, P> = [H, P, RunSchemas<P>] extends [
  { start(self: never, ...input: infer I): unknown },
  { readonly $start: unknown },
  { start: [unknown, infer O] },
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
