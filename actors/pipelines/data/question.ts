// The answers to a reader's question, which its fault carries.

export interface Answer {
  readonly label: string
  /** What to add to the source. */
  readonly options: Readonly<Record<string, string | number>>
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
