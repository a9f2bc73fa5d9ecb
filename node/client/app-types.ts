// Derives a client's types from an app: its entity types with their messages, views, events and indexes, and its commands.
import type { Client, CommandOptions, RemoteEntity, RequestOptions } from './client.ts'
import type { Definition, DefinitionProtocol } from '../../runtime/definitions/actor.ts'
import type { FileContent, InputOf } from '../commands/framework/parameters.ts'
import type { SchemasOf, Unwrapped } from '../../runtime/definitions/schema-fit.ts'
import type { Live } from './live.ts'
import type { Query, QueryResult } from '../../runtime/contracts/query.ts'

/** `typeof app`, or a union of several apps' types. */
export interface AppTypes {
  readonly types?: { readonly entities: unknown; readonly commands: unknown }
}

type Declared<A extends AppTypes> = NonNullable<A['types']>

/** A message with a schema takes the schema's input. */
type ParsedProtocol<Protocol, P> = {
  [K in keyof Protocol]: P[K & keyof P] extends infer Types
    ? [K, Types, Protocol[K]] extends [keyof P, [infer I, unknown], (...payload: never) => infer R]
      ? unknown extends I
        ? Protocol[K]
        : (...payload: undefined extends I ? [payload?: I] : [payload: I]) => R
      : Protocol[K]
    : never
}

type EntityOf<D> =
  D extends Definition<never, infer _S, infer H, infer B, infer F, infer N, infer V, infer E, infer P>
    ? {
        name: N
        protocol: ParsedProtocol<DefinitionProtocol<H, B>, SchemasOf<P>>
        fields: F
        view: V
        events: E
      }
    : never

type Entities<A extends AppTypes> = EntityOf<Unwrapped<Declared<A>['entities']>>

type ChangedByJson =
  | Date
  | bigint
  | ReadonlyMap<unknown, unknown>
  | ReadonlySet<unknown>
  | Uint8Array
  | RegExp
  | URL

/** `T` with `Instead` in place of each value that JSON would change. */
type JsonOnly<T, Instead> = unknown extends T
  ? T
  : T extends ChangedByJson
    ? Instead
    : T extends string | number | boolean
      ? T
      : T extends readonly (infer Item)[]
        ? Item[] extends T
          ? readonly JsonOnly<Item, Instead>[]
          : { [K in keyof T]: JsonOnly<T[K], Instead> }
        : T extends object
          ? { [K in keyof T]: JsonOnly<T[K], Instead> }
          : T

/** An input as a client may send it. */
type Sent<T> = JsonOnly<T, 'JSON would change this value, so let the schema take text'>

/** A parameter has the type of its schema's output, and the schema may make such a value from any of these. */
type SentParameters<P> = JsonOnly<Input<P>, string | number | readonly unknown[] | Record<string, unknown>>

type Named<T, K> = T extends { name: infer N } ? (K extends N ? T : never) : never
type Literal<T> = T extends { name: infer N } ? (string extends N ? never : T) : never
/** A definition whose name is only known to be a string does not blur the types of the others. */
type Part<T, K, P extends string> = (
  [Named<Literal<T>, K>] extends [never] ? Named<T, K> : Named<Literal<T>, K>
) extends infer Found
  ? Found extends Record<P, infer R>
    ? R
    : never
  : never

export type EntityName<A extends AppTypes> = Entities<A>['name']
export type MessagesOf<A extends AppTypes, K> = Part<Entities<A>, K, 'protocol'>
export type ViewOf<A extends AppTypes, K> = Part<Entities<A>, K, 'view'>
export type FieldsOf<A extends AppTypes, K> = Part<Entities<A>, K, 'fields'>

type Commands<A extends AppTypes> = Declared<A>['commands'] extends infer C
  ? C extends { readonly types?: infer T extends { readonly name: string } }
    ? T
    : never
  : never
type CommandName<A extends AppTypes> = Commands<A>['name']
export type ReadName<A extends AppTypes> = Extract<Commands<A>, { input: unknown }>['name'] & string
export type ReadResult<A extends AppTypes, K> = Part<Commands<A>, K, 'result'>
export type ReadArguments<A extends AppTypes, K> = InputArgument<
  InTenant<Sent<Part<Commands<A>, K, 'input'>>>
>
/** In an app with tenants, Troupe adds this field to the input of most commands. */
type InTenant<I> = 'tenant' extends keyof I ? I : I & { readonly tenant?: string }
type InputArgument<I> = Record<never, never> extends I ? [input?: I] : [input: I]

type Given<T> = T extends FileContent
  ? string | { name: string; text: string } | { name: string; base64: string }
  : T
type OptionalKeys<P> = {
  [K in keyof P]: P[K] extends { readonly isRequired: false }
    ? K
    : undefined extends InputOf<P>[K]
      ? K
      : never
}[keyof P]
type Input<P> = { readonly [K in Exclude<keyof P, OptionalKeys<P>>]: Given<InputOf<P>[K]> } & {
  readonly [K in OptionalKeys<P>]?: Given<InputOf<P>[K]> | undefined
}
type CommandArguments<P> = [P] extends [{ readonly readInput: infer I }]
  ? [...InputArgument<InTenant<Sent<I>>>, options?: CommandOptions & { readonly render?: false }]
  : [keyof P] extends [OptionalKeys<P>]
    ? [input?: InTenant<SentParameters<P>>, options?: CommandOptions & { readonly render?: false }]
    : [input: InTenant<SentParameters<P>>, options?: CommandOptions & { readonly render?: false }]

/** A command's result as it arrives, which is as JSON. */
type AsJson<T> = T extends Date | bigint
  ? string
  : T extends ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | Uint8Array
    ? unknown
    : T extends object
      ? { [K in keyof T]: AsJson<T[K]> }
      : T
type Result<A extends AppTypes, K> = AsJson<Part<Commands<A>, K, 'result'>>

/** A `Client` that accepts only the entity types, messages and commands of the app `A`. */
export interface TypedClient<A extends AppTypes> extends Omit<
  Client,
  'call' | 'stream' | 'entity' | 'query' | 'watchQuery' | 'watchRead'
> {
  call<K extends CommandName<A>>(
    name: K,
    ...rest: CommandArguments<Part<Commands<A>, K, 'parameters'>>
  ): Promise<Result<A, K>>
  stream<K extends CommandName<A>>(
    name: K,
    ...rest: CommandArguments<Part<Commands<A>, K, 'parameters'>>
  ): AsyncGenerator<Result<A, K>>
  entity<K extends EntityName<A>>(
    type: K,
    key: string,
  ): RemoteEntity<Part<Entities<A>, K, 'protocol'>, ViewOf<A, K>, Part<Entities<A>, K, 'events'>>
  query<K extends EntityName<A>>(
    type: K,
    query?: Query<FieldsOf<A, K>>,
    options?: RequestOptions,
  ): Promise<QueryResult<FieldsOf<A, K>>>
  watchRead<K extends ReadName<A>>(name: K, ...input: ReadArguments<A, K>): Live<ReadResult<A, K>>
  watchQuery<K extends EntityName<A>>(
    type: K,
    query?: Query<FieldsOf<A, K>>,
  ): Live<QueryResult<FieldsOf<A, K>>>
}
