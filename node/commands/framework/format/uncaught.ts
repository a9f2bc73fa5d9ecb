// Formats uncaught errors from actor code.
import { thrownText } from '../../../../runtime/faults/thrown.ts'
import { stackHead } from '../../../../runtime/faults/stack-head.ts'
import type { Style } from './style.ts'

/** Stack frames shown. */
const linesMax = 3

/** @param count how many there were, this one included */
export function uncaughtText(thrown: unknown, count: number, style: Style): string {
  return [
    `${style.paint('bad', 'uncaught')}: ${style.safe(thrownText(thrown), 500)}`,
    ...stackHead(thrown)
      .slice(0, linesMax)
      .map((line) => `  ${style.safe(line, 300)}`),
    `${style.paint('faint', style.characters.arrow)} Await the promise in the handler that created it; the node keeps running (${count} so far).`,
  ].join('\n')
}
