// Command parameter declarations, which drive parsing, help, completion and the reference docs.
import type { StandardSchemaV1 } from '@standard-schema/spec'

/** What a parameter's value stands for; it decides how text becomes a value and what Tab offers. */
export type ParameterKind =
  | 'path'
  | 'node'
  | 'definition'
  | 'message'
  | 'payload'
  | 'count'
  | 'duration'
  | 'file'
  | 'choice'
  | 'text'
  | 'flag'
  | 'number'
  | 'json'
  | 'content'

/** By position in the order of declaration, by `--name`, or all positions that are left. */
export type Place = 'position' | 'option' | 'rest'

/** A parameter whose value's type is not known. */
export interface AnyParameter {
  readonly kind: ParameterKind
  readonly summary: string
  readonly place: Place
  readonly isRequired: boolean
  /** The default value. */
  readonly fallback?: unknown
  /** Bounds of a count or of a duration in milliseconds, both included. */
  readonly min?: number
  readonly max?: number
  readonly choices?: readonly string[]
  /** Accepts several values as a list. */
  readonly isRepeated?: boolean
  /** One letter for `-x`. */
  readonly short?: string
  /** Names an option's value in help; default its kind. */
  readonly placeholder?: string
  /** Validates a JSON value. */
  readonly schema?: StandardSchemaV1
  /** Keeps the value out of audit events. */
  readonly isSecret?: boolean
  /** It is a login name, for which audit events record the user's id. @internal */
  readonly namesUser?: boolean
  /** Accepted, but left out of help. @internal */
  readonly isHidden?: boolean
  /** Accepts the empty text. */
  readonly mayBeEmpty?: boolean
  /** Also accepts a number in place of the text, which the command receives as it is. @internal */
  readonly mayBeNumber?: boolean
}

/** `T` is the parsed type. Durations are in milliseconds. */
export interface Parameter<T> extends AnyParameter {
  readonly fallback?: T
  /** Phantom member that makes `T` invariant. */
  readonly is?: (value: T) => T
}

/** A parameter that always has a value, although a caller may leave it out. */
export type Defaulted<T> = Parameter<T> & { readonly isRequired: false }

/** The parameters for input `I`, in positional order. */
export type Parameters<I> = { readonly [K in keyof I]-?: Parameter<I[K]> }

export type ParameterTable = Readonly<Record<string, AnyParameter>>

/** The input that a table of parameters describes. */
export type InputOf<P> = {
  readonly [K in keyof P]: P[K] extends { readonly is?: (value: never) => infer T } ? T : unknown
}

/** The value of a `content` parameter. */
export interface FileContent {
  /** Supplied by the caller, so it must not be used as a path. */
  readonly name: string
  readonly bytes: Uint8Array
  /** Decodes UTF-8 or UTF-16 and removes a byte order mark. @throws {Fault} `file-unreadable` */
  text(): string
}

/** A file named on a command line, which the user's own process has yet to read. */
export class LocalFile {
  readonly path: string

  constructor(filePath: string) {
    this.path = filePath
  }
}

/** Inclusive bounds. */
export interface NumberBounds {
  readonly min: number
  readonly max: number
}

export function path(summary: string): Parameter<string> {
  return { kind: 'path', summary, place: 'position', isRequired: true }
}

/** The name of a node of the cluster. */
export function nodeName(summary: string): Parameter<string> {
  return { kind: 'node', summary, place: 'position', isRequired: true }
}

/** The `--node NAME|all` option. */
export function acrossNodes(unasked: 'this one' | 'all'): Parameter<string | undefined> {
  return option(nodeName(`a node name, or "all"; default ${unasked}`))
}

export function definition(summary: string): Parameter<string> {
  return { kind: 'definition', summary, place: 'position', isRequired: true }
}

/** A message of the actor that the parameter `path` names. */
export function message(summary: string): Parameter<string> {
  return { kind: 'message', summary, place: 'position', isRequired: true }
}

/** A JSON5 literal, which takes the rest of the positions; undefined if there is none. */
export function payload(summary: string): Parameter<unknown> {
  return { kind: 'payload', summary, place: 'rest', isRequired: false }
}

/** JSON5 literals, one for each position that is left. */
export function payloads(summary: string): Parameter<readonly unknown[]> {
  return { kind: 'payload', summary, place: 'rest', isRequired: false, isRepeated: true, fallback: [] }
}

export function file(summary: string): Parameter<string> {
  return { kind: 'file', summary, place: 'position', isRequired: true }
}

export function text(summary: string): Parameter<string> {
  return { kind: 'text', summary, place: 'position', isRequired: true }
}

/** Text that is never audited. */
export function secret(summary: string): Parameter<string> {
  return { ...text(summary), isSecret: true }
}

/** All remaining positions, joined with spaces. */
export function words(summary: string): Parameter<string> {
  return { ...text(summary), place: 'rest' }
}

/** A JSON value; on a command line, a JSON5 literal or `@FILE`. */
export function json<T = unknown>(summary: string, schema?: StandardSchemaV1<unknown, T>): Parameter<T> {
  return { kind: 'json', summary, place: 'position', isRequired: true, ...(schema && { schema }) }
}

/** The contents of a file on the caller's machine; on a command line, its path, or `-` for stdin. */
export function content(summary: string): Parameter<FileContent> {
  return { kind: 'content', summary, place: 'position', isRequired: true }
}

/** A finite number. */
export function number(summary: string, bounds?: Partial<NumberBounds>): Parameter<number> {
  return { kind: 'number', summary, place: 'position', isRequired: true, ...bounds }
}

/** A whole number. */
export function count(summary: string, bounds: NumberBounds): Parameter<number> {
  return { kind: 'count', summary, place: 'position', isRequired: true, ...bounds }
}

/** A time with its unit, such as `5s` or `200ms`; the value is in milliseconds, and so are the bounds. */
export function duration(summary: string, bounds: NumberBounds): Parameter<number> {
  return { kind: 'duration', summary, place: 'position', isRequired: true, ...bounds }
}

export function choice<const T extends string>(summary: string, choices: readonly T[]): Parameter<T> {
  return { kind: 'choice', summary, place: 'position', isRequired: true, choices }
}

/** A boolean option. */
export function flag(summary: string): Defaulted<boolean> {
  return { kind: 'flag', summary, place: 'option', isRequired: false, fallback: false }
}

export function optional<T>(parameter: Parameter<T>): Parameter<T | undefined> {
  const { fallback: _fallback, is: _is, ...rest } = parameter
  return { ...rest, isRequired: false }
}

/** Turns a parameter into an optional `--name VALUE`. */
export function option<T>(parameter: Parameter<T>): Parameter<T | undefined> {
  return { ...optional(parameter), place: 'option' }
}

/** Like `option`, with a default. */
export function optionOr<T>(parameter: Parameter<T>, fallback: T): Defaulted<T> {
  return { ...parameter, place: 'option', isRequired: false, fallback }
}

/** Makes an option repeatable. */
export function repeated<T>(parameter: Parameter<T>): Defaulted<readonly NonNullable<T>[]> {
  const { is: _is, ...rest } = parameter
  return { ...rest, place: 'option', isRequired: false, isRepeated: true, fallback: [] }
}
