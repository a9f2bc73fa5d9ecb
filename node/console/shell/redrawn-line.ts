// A terminal status line that is redrawn in place.
import type { Writable } from 'node:stream'
import type { RedrawnLine } from '../../commands/framework/format/output.ts'

/** Carriage return, then erase the line. */
const erase = '\r\u001B[2K'

/** @param isTaken whether the line is in use, for example by the prompt; nothing is drawn then */
export function redrawnLine(output: Writable, isTaken: () => boolean = () => false): RedrawnLine {
  let isShown = false
  return {
    show(text) {
      if (isTaken()) return
      output.write(`${erase}${text}`)
      isShown = true
    },
    clear() {
      if (isShown && !isTaken()) output.write(erase)
      isShown = false
    },
  }
}
