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

/** The messages that rules name. A list whose names are not known names none. */
type Opened<R> = R extends readonly (infer One)[]
  ? Opened<One>
  : R extends { readonly messages: readonly (infer M)[] }
    ? string extends M
      ? never
      : M
    : never

/** Only an entity's type has its schemas. An optional payload may be meant for the app's own code. */
type Unchecked<D, A> =
  D extends Definition<never, infer _S, infer H, infer _B, infer _F, infer N, infer _V, infer _E, infer P>
    ? unknown extends P
      ? never
      : P extends { readonly $start: unknown }
        ? never
        : {
            [K in Exclude<Opened<A[N & keyof A]>, keyof P> & keyof H & string]: H[K] extends (
              self: never,
            ) => unknown
              ? never
              : `Users may send ${N}.${K}, so it needs a schema in accepts`
          }[Exclude<Opened<A[N & keyof A]>, keyof P> & keyof H & string]
    : never

/** No requirement or, so that the compiler shows them, the opened messages that take a payload without a schema. */
export type SchemasPresent<E, A> = [Unchecked<Unwrapped<E>, A>] extends [never]
  ? unknown
  : { readonly access: Unchecked<Unwrapped<E>, A> }
