// The console's output interface, implemented by the terminal, pipes and tests.
import type { CancelSignal } from '../../../../runtime/contracts/cancel-signal.ts'

/** A screen that is redrawn. */
export interface Screen {
  show(text: string): void
  /** Restores the previous screen. */
  restore(): void
}

/** One line that is redrawn in its place. */
export interface RedrawnLine {
  show(text: string): void
  clear(): void
}

export interface Output {
  /** Writes a result or record and appends a newline. */
  write(text: string): void
  /** Writes a fault or notice and appends a newline. */
  notice(text: string): void
  /** Takes the whole screen; undefined where there is none. */
  takeScreen(onKey: (key: string) => void): Screen | undefined
  /** A status line below the output; undefined if redrawing is unsupported. */
  takeLine(): RedrawnLine | undefined
  /** Asks for confirmation; an abort counts as no. Absent when not interactive. */
  confirm?(question: string, signal: CancelSignal): Promise<boolean>
}
