// Runs untrusted JavaScript and WebAssembly with capabilities and metering.
export { evaluate, loadScript } from './script.ts'
export { loadWasm } from './wasm-sandbox.ts'
export type { Limits } from './limits.ts'
export type { CallOptions, CallResult, Capabilities, Sandbox, SandboxOptions, Usage } from './sandbox.ts'
