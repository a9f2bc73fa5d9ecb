// Reads tables as people save them: CSV with title and total rows, and numbers and dates in local notations.
export { fromDayNumbers, parseNumber, parseTime } from './cells.ts'
export {
  announcedDelimiter,
  delimiters,
  forEachRow,
  parseRows,
  regularity,
  tableEnd,
  tolerantOptions,
} from './csv.ts'
export {
  hasOnlyFirstCell,
  headerIndex,
  isDataRow,
  isFilled,
  isNoteRow,
  isSubheader,
  isUnitsRow,
  isValue,
  mostCommon,
  repeatsHeader,
  totalLabel,
} from './layout.ts'
export { localDigits, notations, nullWords } from './notations.ts'
export type { DateOrder, DecimalMark } from './cells.ts'
export type { CsvRow } from './csv.ts'
export type { Notation } from './notations.ts'
