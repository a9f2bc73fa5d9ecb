// What describes a command to its callers: name, parameters, role and route.
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { AnyParameter, Parameters } from './parameters.ts'

/** `low` reads a few actors · `medium` scans or streams · `high` changes state */
export type Risk = 'low' | 'medium' | 'high'

/**
 * The required role: `view` reads, `trace` traces messages, `operate` controls actors, `admin` reconfigures the
 * node. `public` needs no login and `user` any login. Apps may define more.
 */
export type Role =
  | 'public'
  | 'user'
  | 'view'
  | 'trace'
  | 'operate'
  | 'admin'
  | (string & Record<never, never>)

/** A REST route for a command. Its input is merged from the path, the query and the JSON body. */
export interface HttpBinding {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** Below `/api/v1`, with `:name` for a parameter. */
  readonly path: string
  /** The status of a success; default 200. */
  readonly status?: number
}

/** Command metadata other than the parameters. */
export interface CommandMetadata {
  readonly name: string
  /** One imperative sentence. */
  readonly summary: string
  /** Further help text. */
  readonly details?: string
  readonly risk: Risk
  readonly role: Role
  /** See `AppCommandSpec`. */
  readonly tenant?: 'any' | 'all' | undefined
  /** Whole lines, at least one. */
  readonly examples: readonly string[]
  readonly http?: HttpBinding
  /** Leaves the command out of help and completion. */
  readonly isHidden?: boolean
  /** Made by `defineRead`, so it changes nothing and can be watched. */
  readonly isRead?: boolean
  /** See `ReadSpec`. */
  readonly isForEverybody?: boolean
  /** Whether a read's own code mentions `caller`. @internal */
  readonly mentionsCaller?: boolean
}

/** Metadata and the parameters for input `I`. */
export interface Signature<I> extends CommandMetadata {
  readonly parameters: Parameters<I>
}

/** A type-erased signature. */
export interface AnySignature extends CommandMetadata {
  readonly parameters: Readonly<Record<string, AnyParameter>>
  /** Validates the whole input. The parameters then only describe it. */
  readonly inputSchema?: StandardSchemaV1 | undefined
}

/** A low risk alone does not promise that a command changes nothing. */
export function isReadOnly({ risk, role, http, isRead }: CommandMetadata): boolean {
  if (isRead === true) return true
  return risk === 'low' && (http === undefined ? role === 'view' : http.method === 'GET')
}
