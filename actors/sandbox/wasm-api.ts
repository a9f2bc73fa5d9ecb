// Types for the WebAssembly global, which TypeScript declares only for browsers.
export interface WasmMemory {
  readonly buffer: ArrayBuffer
}

export type WasmExports = Readonly<Record<string, unknown>>

interface WasmApi {
  compile(bytes: Uint8Array): Promise<object>
  Module: {
    new (bytes: Uint8Array): object
    imports(module: object): { module: string; name: string; kind: string }[]
    exports(module: object): { name: string; kind: string }[]
  }
  Instance: new (module: object, imports: object) => { exports: WasmExports }
  Memory: new (pages: { initial: number; maximum: number }) => WasmMemory
}

export const wasm: WasmApi = (globalThis as unknown as { WebAssembly: WasmApi }).WebAssembly
export const pageBytes: number = 65_536
