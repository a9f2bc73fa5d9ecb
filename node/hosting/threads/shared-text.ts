// A short ASCII text in shared memory. The main thread sets it while no worker runs an actor, or else only once.

const capacity = 255

export class SharedText {
  /** The length, and then the characters. */
  readonly bytes: Uint8Array

  constructor(bytes: Uint8Array = new Uint8Array(new SharedArrayBuffer(1 + capacity))) {
    this.bytes = bytes
  }

  get(): string | undefined {
    const length = Atomics.load(this.bytes, 0)
    return length === 0 ? undefined : String.fromCodePoint(...this.bytes.subarray(1, 1 + length))
  }

  set(text: string = ''): void {
    this.bytes.set(Buffer.from(text, 'ascii'), 1)
    Atomics.store(this.bytes, 0, text.length)
  }
}
