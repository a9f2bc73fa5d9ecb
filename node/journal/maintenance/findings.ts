// A bounded list of problems found in a journal, with total counts.
import { findingsMax } from './maintenance.ts'
import type { JournalFinding } from './maintenance.ts'
import type { LogFindings } from '../log/stored-record.ts'

export class Findings {
  readonly list: JournalFinding[] = []
  count = 0
  damaged = 0
  /** Whether the end of the log was cut off. */
  isCut = false

  add(finding: JournalFinding): void {
    this.count++
    if (finding.isDamage) this.damaged++
    if (this.list.length < findingsMax) this.list.push(finding)
  }

  /**
   * Adds the problems found while opening the log.
   * @param indexedUpTo the index holds all records up to this position
   */
  addLog({ tornBytes, tornFile, holes, isShort }: LogFindings, indexedUpTo: number): void {
    this.isCut = tornBytes > 0
    if (this.isCut) {
      const text = `${tornBytes} bytes at the end of ${tornFile} were torn and have been cut off`
      this.add({ kind: 'tail-cut', isDamage: false, file: tornFile, bytes: tornBytes, text })
    }
    for (const [place, { file, offset, bytes, fromPosition, toPosition }] of holes.entries()) {
      const isEnd = isShort === true && place === holes.length - 1
      const positions = [fromPosition, toPosition] as const
      const spared = toPosition - 1 <= indexedUpTo && !isEnd ? ', the index has their contents' : ''
      const text = isEnd
        ? `${file} ends too early, ${toPosition - 1 > indexedUpTo ? 'it had' : 'the index has'} records up to ${toPosition - 1}`
        : `${bytes} bytes of ${file} at ${offset} are corrupt${spared}`
      this.add({ kind: 'hole', isDamage: true, file, offset, bytes, positions, text })
    }
  }
}
