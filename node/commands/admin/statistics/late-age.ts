/** A mailbox whose oldest message is this old is named by the overview's banner and by `doctor`. */
export const lateAgeMs = 30_000
