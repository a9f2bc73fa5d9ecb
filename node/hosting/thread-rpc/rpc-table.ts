// Declares RPC methods: the name, how the input is validated, which callers may use it, and the handler.
import { isStringArray } from '../../../runtime/base/predicates.ts'
import type { ThreadCalls } from './thread-protocol.ts'

export interface RpcMethod<Input = unknown> {
  /** `any` admits `local` and `proxy` nodes too. */
  readonly callers: 'any' | 'trusted'
  /** Returns undefined for malformed input. */
  parse(input: unknown): Input | undefined
  /** @param caller the id of a thread or the number of a member */
  handle(input: Input, caller: number): unknown
}

export type RpcTable = ReadonlyMap<string, RpcMethod>

type ThreadHandlers = {
  readonly [M in keyof ThreadCalls]?: (input: ThreadCalls[M]['input'], thread: number) => unknown
}

export function rpcTable(methods: Readonly<Record<string, RpcMethod>>): RpcTable {
  return new Map(Object.entries(methods))
}

export function rpcMethod<Input>(
  callers: RpcMethod['callers'],
  parse: (input: unknown) => Input | undefined,
  handle: (input: Input, caller: number) => unknown,
): RpcMethod {
  return { callers, parse, handle }
}

/** Methods for the threads of one node. They run the same code, so the compiler checks their inputs. */
export function threadTable(handlers: ThreadHandlers): RpcTable {
  return new Map(
    Object.entries(handlers).map(([name, handle]) => [name, { callers: 'trusted', parse: anyInput, handle }]),
  )
}

/** For a method that takes no input or validates it itself. */
export function anyInput(input: unknown): unknown {
  return input ?? null
}

export function numberInput(input: unknown): number | undefined {
  return typeof input === 'number' ? input : undefined
}

export function textInput(input: unknown): string | undefined {
  return typeof input === 'string' ? input : undefined
}

export function textsInput(input: unknown): readonly string[] | undefined {
  return isStringArray(input) ? input : undefined
}
