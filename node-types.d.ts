// The source is checked against the types of Node.js 24.7, the oldest supported version. This file corrects one of them,
// and declares the module that only the packet filter and the chaos harness load, each in a process of its own.

declare module 'fs' {
  /** The result of `mkdtempDisposableSync` is disposed of synchronously. */
  interface DisposableTempDir extends Disposable {}
}

declare module 'node:ffi' {
  type Value = bigint | number | string | Uint8Array
  type Result<Type> = Type extends 'i64' | 'pointer' ? bigint : number
  type Signatures = Record<string, { readonly arguments?: readonly string[]; readonly return: string }>

  export function dlopen<const S extends Signatures>(
    library: string | null,
    signatures: S,
  ): { functions: { [Name in keyof S]: (...values: Value[]) => Result<S[Name]['return']> } }
  export function getInt32(address: bigint): number
  export function getRawPointer(bytes: Uint8Array): bigint
}
