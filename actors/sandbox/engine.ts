// One QuickJS instance per thread, shared by swapping each script's memory image in and out.
// A call can be aborted at any instruction, because its image is discarded instead of being cleaned up.
import { Fault } from 'troupe'
import { entries, prelude } from './prelude.ts'
import { instantiateQuickJs } from './quickjs-instance.ts'
import type { Meter, Metered } from './meter.ts'
import type { Entry } from './prelude.ts'
import type { QuickJsInstance } from './quickjs-instance.ts'

const guestStackBytes = 128 * 1024

export interface Guest {
  readonly meter: Meter
  /** Static data and heap, saved when another guest runs. */
  image: Buffer | undefined
  nowMs: number
  callHost(json: string): string
}

let shared: Promise<Engine> | undefined

export class Engine implements Metered {
  readonly fuel: { value: number }
  readonly #instance: QuickJsInstance
  readonly #api: QuickJsInstance['api']
  readonly #runtime: number
  readonly #context: number
  readonly #undefined: number
  /** Room for one pointer that is passed by address. */
  readonly #slot: number
  readonly #entries: Record<Entry, number>
  readonly #emptyImage: Buffer
  #view: Buffer = Buffer.alloc(0)
  #resident: Guest | undefined
  #isRunning = false

  static get(): Promise<Engine> {
    shared ??= Engine.#create()
    return shared
  }

  static async #create(): Promise<Engine> {
    let engine: Engine | undefined = undefined
    const resident = () => (engine === undefined ? undefined : engine.#resident)
    const instance = await instantiateQuickJs({
      now: () => resident()?.nowMs ?? 0,
      refuel: () => resident()?.meter.refuel(),
      call: (argv) => (engine === undefined ? 0 : engine.#callHost(argv)),
    })
    engine = new Engine(instance)
    return engine
  }

  private constructor(instance: QuickJsInstance) {
    const { api } = instance
    this.#instance = instance
    this.#api = api
    this.fuel = instance.fuel
    this.#runtime = api.NewRuntime()
    api.RuntimeSetMaxStackSize(this.#runtime, guestStackBytes)
    this.#context = api.NewContext(this.#runtime, 0)
    this.#undefined = api.GetUndefined()
    this.#slot = api.malloc(4)
    const host = api.NewFunction(this.#context, this.#allocate('host'), 1, 0, 1)
    const list = this.#apply(this.#evaluate(prelude, '<sandbox>', false), host)
    const functions = entries.map((name, index) => [name, api.GetPropNumber(this.#context, list, index)])
    this.#entries = Object.fromEntries(functions) as Record<Entry, number>
    this.#emptyImage = this.#save(undefined)
  }

  memoryBytes(): number {
    return this.#bytes.readUInt32LE(this.#instance.heapEndAddress) - this.#instance.heapStart
  }

  isLoaded(guest: Guest): boolean {
    return this.#resident === guest || guest.image !== undefined
  }

  /** Makes the guest's next run start from empty globals. */
  discard(guest: Guest): void {
    guest.image = undefined
    if (this.#resident === guest) this.#resident = undefined
  }

  checkIdle(): void {
    if (!this.#isRunning) return
    throw new Fault('sandbox-busy', 'Cannot call a script from a capability', { hint: 'Queue the call.' })
  }

  /** Runs `work` in the guest's memory under its meter, and returns the outcome that the prelude reports. */
  run(guest: Guest, work: () => void): unknown {
    this.#switchTo(guest)
    guest.meter.start()
    this.#isRunning = true
    try {
      work()
      // Serialization can throw. The second attempt then reports that error.
      const json = this.#finish() ?? this.#finish() ?? '{"error":"it threw a value that cannot be shown"}'
      if (this.memoryBytes() > guest.meter.limits.memoryBytes) throw guest.meter.outOfMemory()
      return guest.meter.parse(json)
    } catch (error) {
      this.discard(guest)
      throw guest.meter.aborted(error)
    } finally {
      this.#isRunning = false
    }
  }

  /** Calls an entry point of the prelude and runs the promise jobs that follow. */
  send(entry: Entry, text: string): void {
    const argument = this.#newString(text)
    const result = this.#apply(this.#entries[entry], argument)
    this.#reportException(result)
    this.#free(result)
    this.#free(argument)
    this.#runJobs()
  }

  load(source: string, filename: string, kind: 'script' | 'module' | 'expression'): void {
    const result = this.#evaluate(source, filename, kind === 'module')
    if (!this.#reportException(result) && kind !== 'script')
      this.#free(this.#apply(this.#entries.settle, result))
    this.#free(result)
    this.#runJobs()
    if (kind === 'module') this.send('keepExports', '')
  }

  get #bytes(): Buffer {
    // Growing the memory detaches its buffer.
    if (this.#view.length === 0) this.#view = Buffer.from(this.#instance.memory.buffer)
    return this.#view
  }

  #switchTo(guest: Guest): void {
    if (this.#resident === guest) return
    if (this.#resident !== undefined) this.#resident.image = this.#save(this.#resident.image)
    const { staticEnd, heapStart, stackPointer } = this.#instance
    const image = guest.image ?? this.#emptyImage
    image.copy(this.#bytes, 0, 0, staticEnd)
    image.copy(this.#bytes, heapStart, staticEnd)
    stackPointer.value = heapStart
    this.#resident = guest
  }

  #save(previous: Buffer | undefined): Buffer {
    const { staticEnd, heapStart } = this.#instance
    const length = staticEnd + this.memoryBytes()
    const image = previous?.length === length ? previous : Buffer.allocUnsafeSlow(length)
    this.#bytes.copy(image, 0, 0, staticEnd)
    this.#bytes.copy(image, staticEnd, heapStart)
    return image
  }

  #finish(): string | undefined {
    const result = this.#apply(this.#entries.finish, this.#undefined)
    const json = this.#reportException(result) ? undefined : this.#readString(result)
    this.#free(result)
    return json
  }

  #runJobs(): void {
    while (this.#api.IsJobPending(this.#runtime) !== 0) {
      this.#free(this.#api.ExecutePendingJob(this.#runtime, -1, this.#slot))
    }
  }

  #reportException(result: number): boolean {
    const error = this.#api.ResolveException(this.#context, result)
    if (error === 0) return false
    this.#free(this.#apply(this.#entries.fail, error))
    this.#free(error)
    return true
  }

  #callHost(argv: number): number {
    const request = this.#readString(this.#api.ArgvGetJSValueConstPointer(argv, 0))
    return this.#newString(this.#resident?.callHost(request) ?? '')
  }

  #evaluate(source: string, filename: string, isModule: boolean): number {
    const code = this.#allocate(source)
    const name = this.#allocate(filename)
    const result = this.#api.Eval(this.#context, code, Buffer.byteLength(source), name, 0, Number(isModule))
    this.#api.free(code)
    this.#api.free(name)
    return result
  }

  #apply(target: number, argument: number): number {
    this.#bytes.writeUInt32LE(argument, this.#slot)
    return this.#api.Call(this.#context, target, this.#undefined, 1, this.#slot)
  }

  #allocate(text: string): number {
    const length = Buffer.byteLength(text)
    const pointer = this.#api.malloc(length + 1)
    if (pointer === 0) throw new Error('out of memory')
    this.#bytes.write(text, pointer, length)
    this.#bytes[pointer + length] = 0
    return pointer
  }

  #newString(text: string): number {
    const pointer = this.#allocate(text)
    const value = this.#api.NewString(this.#context, pointer)
    this.#api.free(pointer)
    return value
  }

  #readString(value: number): string {
    const start = this.#api.GetString(this.#context, value)
    const end = this.#bytes.indexOf(0, start)
    this.#resident?.meter.countOutput(end - start)
    const text = this.#bytes.toString('utf8', start, end)
    this.#api.FreeCString(this.#context, start)
    return text
  }

  #free(value: number): void {
    this.#api.FreeValuePointer(this.#context, value)
  }
}
