// Describes how far the build of an index has come.

export interface BacklogCount {
  readonly waiting: number
  readonly isListing: boolean
  readonly atMs: number
}

export function progressText(type: string, { waiting, isListing }: Omit<BacklogCount, 'atMs'>): string {
  return `Building the index of "${type}": ${isListing ? 'at least ' : ''}${waiting} entities are waiting`
}

/** Empty until two complete counts show a rate, and near the end. */
export function timeLeftText(before: BacklogCount | undefined, now: BacklogCount): string {
  if (before === undefined || before.isListing || before.waiting <= now.waiting) return ''
  const minutes = Math.round(
    ((now.atMs - before.atMs) * now.waiting) / (before.waiting - now.waiting) / 60_000,
  )
  return minutes === 0 ? '' : `, about ${minutes} min left`
}
