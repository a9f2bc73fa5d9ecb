// Accepted reliable messages and their effects, as persisted by senders and receivers.

export type LetterId = string | number

/** A message committed by its sender. Listed in send order per sender. */
export interface AcceptedLetter {
  readonly id: LetterId
  readonly from: string
  readonly to: string
}

/** A message committed by its receiver. Listed in commit order per receiver. */
export interface LetterEffect {
  readonly id: LetterId
  readonly by: string
}

export interface LettersStory {
  readonly accepted: readonly AcceptedLetter[]
  readonly effects: readonly LetterEffect[]
  /** Dead-lettered messages, which must have no effect. */
  readonly givenUp: readonly LetterId[]
  /** No deliveries are pending, so missing messages are lost. */
  readonly isWhole: boolean
}

export function lettersById(story: LettersStory): Map<LetterId, AcceptedLetter> {
  return new Map(story.accepted.map((letter) => [letter.id, letter]))
}
