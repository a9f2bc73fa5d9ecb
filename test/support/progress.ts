// Prints how far a run of many test files has come. The minimal reporter is silent until a test fails.
import type { Reporter, TestSpecification } from 'vitest/node'

const intervalMs = 15_000

export class ProgressReporter implements Reporter {
  #total = 0
  #done = 0
  #startMs = 0
  #printedMs = 0

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#total = files.length
    this.#startMs = this.#printedMs = performance.now()
  }

  onTestModuleEnd(): void {
    this.#done++
    const nowMs = performance.now()
    if (nowMs - this.#printedMs < intervalMs) return
    this.#printedMs = nowMs
    const seconds = Math.round((nowMs - this.#startMs) / 1_000)
    process.stdout.write(`${this.#done} of ${this.#total} files after ${seconds} s\n`)
  }
}
