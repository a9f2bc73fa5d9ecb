// The answers to a reader's question, which its fault carries.

export type Answer = {
  readonly label: string
  /** What to add to the source. */
  readonly options: Readonly<Record<string, string | number | Readonly<Record<string, string>>>>
}

export const conventionAnswers: Readonly<Record<'decimal' | 'dateOrder', readonly Answer[]>> = {
  decimal: [
    { label: 'The point marks decimals', options: { decimal: '.' } },
    { label: 'The comma marks decimals', options: { decimal: ',' } },
  ],
  dateOrder: [
    { label: 'The day is first', options: { dateOrder: 'day-first' } },
    { label: 'The month is first', options: { dateOrder: 'month-first' } },
  ],
}

export function footerAnswers(footerRows: number): Answer[] {
  return [
    { label: 'Skip the final total or note', options: { footerRows } },
    { label: 'Keep it as data', options: { footerRows: 0 } },
  ]
}

/** Empty unless the error is a question. */
export function answersOf(error: unknown): readonly Answer[] {
  return (error as { details?: { answers?: Answer[] } } | undefined)?.details?.answers ?? []
}

/** Turns a question about the encoding into one whose answers apply to this file alone. Undefined for other errors. */
export function forOneFile(error: unknown, file: string): { answers: Answer[]; hint: string } | undefined {
  const answers = answersOf(error).flatMap(({ label, options: { encoding } }) =>
    typeof encoding === 'string' ? [{ label, options: { encodings: { [file]: encoding } } }] : [],
  )
  // The answers lack the encoding that has just failed.
  const example = answers.some(({ options }) => options.encodings[file] === 'utf-8')
    ? 'utf-8'
    : 'windows-1252'
  const hint = `Save it like the other files, or name its encoding in the source, as in encodings: { "${file}": "${example}" }.`
  return answers.length === 0 ? undefined : { answers, hint }
}

/** What an answer adds to a source. It keeps the answers that were given for other files. */
export function answered(source: Readonly<Record<string, unknown>>, { options }: Answer): Answer['options'] {
  const { encodings } = options
  if (typeof encodings !== 'object') return options
  return { encodings: { ...(source['encodings'] as Record<string, string> | undefined), ...encodings } }
}
