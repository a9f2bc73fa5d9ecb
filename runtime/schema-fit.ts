// Compares the output types of schemas with the payload types of their handlers.
import type { Definition } from './actor.ts'

/** The definition in an item of an app's `entities`. */
export type Unwrapped<E> = E extends { readonly definition: infer D } ? D : E

/**
 * A workflow has the types of its `start` schema under a name that no message has. They are
 * in a union with `object`, so that workflows with different schemas can replace each other.
 */
export type SchemasOf<P> = P extends { readonly $start: infer Types }
  ? KnownStart<Extract<Types, SchemaTypes>>
  : P

type SchemaTypes = [input: unknown, output: unknown]

type KnownStart<T extends SchemaTypes> = unknown extends T[1] ? unknown : { start: [T[0], T[1]] }

type Misfits<D> =
  D extends Definition<never, infer _S, infer H, infer _B, infer _F, infer N, infer _V, infer _E, infer P>
    ? MisfitsOf<N, H, P> | RunMisfit<N, H, P>
    : never

/** A function without an input fits any schema. */
type RunMisfit<N extends string, H, P> = [H, P, SchemasOf<P>] extends [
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

/** No requirement or, so that the compiler shows them, the messages whose schemas and handlers disagree. */
export type SchemasFit<E> = [Misfits<Unwrapped<E>>] extends [never]
  ? unknown
  : { readonly entities: Misfits<Unwrapped<E>> }
