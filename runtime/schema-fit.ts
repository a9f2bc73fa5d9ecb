// Compares the output types of schemas with the payload types of their handlers.
import type { Definition } from './actor.ts'

/** The definition in an item of an app's `entities`. */
export type Unwrapped<E> = E extends { readonly definition: infer D } ? D : E

/** The compatibilities with which schemas type a client, and are compared with their handlers. */
export type Checked = '0.6' | '0.7'

/** A schema without a known output is not compared. */
type Misfits<D> =
  D extends Definition<never, infer _S, infer H, infer _B, infer _F, infer N, infer _V, infer _E, infer P>
    ? {
        [K in keyof P & keyof H & string]: P[K] extends [unknown, infer O]
          ? unknown extends O
            ? never
            : H[K] extends (self: never, payload: O) => void
              ? never
              : `The schema of ${N}.${K} does not fit the payload type of its handler`
          : never
      }[keyof P & keyof H & string]
    : never

/** The compatibility `V` or, so that the compiler shows them, the messages whose schemas and handlers disagree. */
export type IfSchemasFit<V, E> = [V] extends [Checked]
  ? [Misfits<Unwrapped<E>>] extends [never]
    ? V
    : Misfits<Unwrapped<E>>
  : V
