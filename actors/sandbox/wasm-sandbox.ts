// Runs an untrusted WebAssembly module that exchanges JSON through its memory.
import { Fault } from 'troupe'
import { checkCodeSize, resolveLimits } from './limits.ts'
import { Meter, inputJson } from './meter.ts'
import { pageBytes, wasm } from './wasm-api.ts'
import { WasmSections, leb, section, vector } from './wasm-binary.ts'
import { addMetering, connectMetering } from './wasm-metering.ts'
import type { CallOptions, CallResult, Capabilities, Sandbox, SandboxOptions } from './sandbox.ts'
import type { WasmExports, WasmMemory } from './wasm-api.ts'
import type { WasmReader } from './wasm-binary.ts'

/** The most entries in all the tables of a sandboxed WebAssembly module. */
const wasmTableEntriesMax = 100_000
const abortTextBytes = 1_000

/** Validates and meters a module. Throws `sandbox-code-invalid`, or `sandbox-capability-denied` for its imports. */
export async function loadWasm(bytes: Uint8Array, options: SandboxOptions = {}): Promise<Sandbox> {
  try {
    checkCodeSize(bytes.length)
    const copy = new Uint8Array(bytes)
    checkInterface(await wasm.compile(copy), options.capabilities ?? {})
    const sections = new WasmSections(copy)
    confine(sections, resolveLimits(options.limits).memoryBytes)
    addMetering(sections, 1 / 8)
    return new WasmSandbox(await wasm.compile(sections.encode()), options)
  } catch (error) {
    if (Fault.is(error)) throw error
    throw new Fault(
      'sandbox-code-invalid',
      `Cannot load the WebAssembly module: ${(error as Error).message}`,
      {
        hint: 'Build a wasm32 core module without threads, exceptions or garbage collection that exports memory and alloc.',
      },
    )
  }
}

function checkInterface(compiled: object, capabilities: Capabilities): void {
  for (const { module, name, kind } of wasm.Module.imports(compiled)) {
    if (module === 'troupe' && kind === 'function' && Object.hasOwn(capabilities, name)) continue
    if (module === 'env' && kind === 'function' && name === 'abort') continue
    throw new Fault(
      'sandbox-capability-denied',
      `The module imports "${module}.${name}", which is not granted`,
      {
        hint: 'Import only granted functions, from the module "troupe". In AssemblyScript, avoid console, trace, Date.now and Math.random. In Rust, build for wasm32-unknown-unknown.',
      },
    )
  }
  const kinds = new Map(wasm.Module.exports(compiled).map(({ name, kind }) => [name, kind]))
  if (kinds.get('memory') !== 'memory') throw new Error('it does not export "memory"')
  if (kinds.get('alloc') !== 'function') throw new Error('it does not export "alloc"')
}

/** Bounds everything that a module can allocate, and defers its start function until the meter is connected. */
function confine(sections: WasmSections, memoryBytes: number): void {
  const types = sections.read(section.type)
  types.vector(() => {
    if (types.byte() !== 0x60) throw new Error('garbage-collected types are not supported')
    types.vector(() => types.type())
    types.vector(() => types.type())
  })

  const memories = sections.read(section.memory)
  if (memories.number() !== 1) throw new Error('it must define exactly one memory')
  sections.contents.set(section.memory, vector([capSize(memories, memoryBytes / pageBytes, 'memory pages')]))

  const tableCount = sections.read(section.table).number()
  const tables = sections.read(section.table)
  const capped = tables.vector(() => {
    const type = tables.byte()
    if (type !== 0x70 && type !== 0x6f) throw new Error('typed tables are not supported')
    return [type, ...capSize(tables, wasmTableEntriesMax / tableCount, 'table entries')]
  })
  sections.contents.set(section.table, vector(capped))

  if (sections.contents.has(section.start)) {
    sections.export('$start', 'function', sections.read(section.start).number())
    sections.contents.delete(section.start)
  }
}

function capSize(reader: WasmReader, limit: number, unit: string): number[] {
  const flags = reader.byte()
  if (flags > 1) throw new Error(`shared or 64-bit ${unit} are not supported`)
  const initial = reader.number()
  const maximum = Math.min(flags === 1 ? reader.number() : Infinity, Math.floor(limit))
  if (initial > maximum) throw new Error(`it needs ${initial} ${unit} and the limit is ${maximum}`)
  return [1, ...leb(initial), ...leb(maximum)]
}

class WasmSandbox implements Sandbox {
  readonly #module: object
  readonly #options: SandboxOptions
  readonly #functions: Set<string>
  readonly #meter: Meter
  readonly #metered = { fuel: { value: 0 }, memoryBytes: () => this.#buffer.byteLength }
  #exports: WasmExports | undefined
  #capabilities: Capabilities | undefined
  #isRunning = false

  constructor(module: object, options: SandboxOptions) {
    this.#module = module
    this.#options = options
    this.#meter = new Meter(this.#metered, options.filename ?? 'module.wasm', options)
    const functions = wasm.Module.exports(module).filter(({ kind }) => kind === 'function')
    this.#functions = new Set(functions.map(({ name }) => name))
    this.#instantiate()
  }

  has(name: string): boolean {
    return this.#functions.has(name)
  }

  call(name: string, args: readonly unknown[] = [], options: CallOptions = {}): CallResult {
    if (this.#isRunning) {
      throw new Fault('sandbox-busy', 'Cannot call a module from its own capability', {
        hint: 'Queue the call.',
      })
    }
    const input = inputJson(args)
    const meter = this.#meter
    if (this.#exports === undefined || this.#options.deterministic === true) this.#instantiate()
    meter.start()
    if (!this.has(name)) throw meter.missingFunction(name)
    this.#isRunning = true
    this.#capabilities = options.capabilities ?? this.#options.capabilities
    try {
      const result = this.#invoke(name, ...this.#write(input))
      const value =
        typeof result === 'bigint' ? this.#read(Number(result >> 32n), Number(result & 0xffff_ffffn)) : result
      return { value, logs: [], usage: meter.check() }
    } catch (error) {
      const fault = meter.aborted(error)
      this.#exports = undefined
      throw fault
    } finally {
      this.#isRunning = false
      this.#capabilities = undefined
    }
  }

  get #buffer(): ArrayBuffer {
    return (this.#exports?.['memory'] as WasmMemory | undefined)?.buffer ?? new ArrayBuffer(0)
  }

  #instantiate(): void {
    const imports = wasm.Module.imports(this.#module).map(
      ({ name }) => [name, this.#callHost.bind(this, name)] as const,
    )
    this.#exports = new wasm.Instance(this.#module, {
      troupe: Object.fromEntries(imports),
      env: { abort: this.#abort.bind(this) },
    }).exports
    this.#metered.fuel = connectMetering(this.#exports, () => this.#meter.refuel())
    this.#meter.start()
    try {
      for (const name of ['$start', '_initialize']) if (this.has(name)) this.#invoke(name)
    } catch (error) {
      this.#exports = undefined
      throw this.#meter.aborted(error)
    }
  }

  #invoke(name: string, ...args: number[]): unknown {
    const exported = this.#exports?.[name] as (...args: number[]) => unknown
    return exported(...args)
  }

  #callHost(name: string, pointer: number, length: number): bigint {
    const reply = this.#meter.callHost(this.#capabilities, name, this.#read(pointer, length >>> 0) ?? [])
    const [replyPointer, replyLength] = this.#write(reply)
    return (BigInt(replyPointer) << 32n) | BigInt(replyLength)
  }

  /** AssemblyScript calls this for a thrown error or a failed assertion. It only ends the call. */
  #abort(message: number, file: number, line: number): never {
    const memory = Buffer.from(this.#buffer)
    // A string is UTF-16, and its length in bytes precedes it.
    const textAt = (pointer: number): string =>
      Number.isInteger(pointer) && pointer >= 4 && pointer <= memory.length
        ? memory.toString(
            'utf16le',
            pointer,
            pointer + Math.min(memory.readUInt32LE(pointer - 4), abortTextBytes),
          )
        : ''
    throw new Error(`${textAt(message) || 'aborted'} (${textAt(file)}:${line})`)
  }

  #write(json: string): [pointer: number, length: number] {
    const length = Buffer.byteLength(json)
    const pointer = Number(this.#invoke('alloc', length)) >>> 0
    if (pointer === 0 || pointer + length > this.#buffer.byteLength) throw this.#meter.outOfMemory()
    Buffer.from(this.#buffer, pointer, length).write(json)
    return [pointer, length]
  }

  #read(pointer: number, length: number): unknown {
    if (length === 0) return undefined
    this.#meter.countOutput(length)
    return this.#meter.parse(Buffer.from(this.#buffer, pointer >>> 0, length).toString())
  }
}
