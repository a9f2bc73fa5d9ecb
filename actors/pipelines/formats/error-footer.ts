// Recognizes the error message with which an interrupted export ends, so that it is not skipped as a footer.
import { Fault } from 'troupe'
import { hasOnlyFirstCell } from 'troupe/tables'
import type { TextRow } from '../data/columns.ts'

/** Each matches only at the start, because a note may mention errors: "Margin of error: 3 %". */
const errorStarts = [
  /^(an? )?((php|fatal|internal|server|sql|database|unexpected|unhandled) )*(error|exception|fehler|erreur|ошибка)(:(?! ?(0|none)$)| \d{3}| (has )?occurred|$)/i,
  /^([\w.]+(Error|Exception)\b|FATAL:|ORA-\d{5}|SQLSTATE|Traceback \()/,
  /^(\d{3} )?(bad gateway|gateway time-?out|service unavailable|too many requests|unauthorized$|forbidden$)/i,
  /^(the )?(query|request|connection|export|session|quota|rate limit) (was )?(timed out|failed|aborted|reset|expired|exceeded)/i,
  /^(\{\s*"error|<(!doctype|\/?html|br\b))/i,
]

/** A row that fills the table's columns is a record, even in a log of errors. Throws `file-invalid`. */
export function checkNoError(footer: readonly TextRow[], width: number): void {
  for (const cells of footer) {
    const text = cells[0]?.trim() ?? ''
    const isShort = width > 1 && (cells.length < width || hasOnlyFirstCell(cells))
    if (isShort && errorStarts.some((start) => start.test(text)))
      throw new Fault(
        'file-invalid',
        `The file ends in "${text.slice(0, 60)}", which is an error and no footer`,
        {
          hint: 'Rows are probably missing. Export the file again, or remove that row if the file is complete.',
        },
      )
  }
}
