// Accepted reliable messages and their effects, as persisted by senders and receivers.

export type MessageId = string | number

/** A message committed by its sender. Listed in send order per sender. */
export interface AcceptedMessage {
  readonly id: MessageId
  readonly from: string
  readonly to: string
}

/** A message committed by its receiver. Listed in commit order per receiver. */
export interface MessageEffect {
  readonly id: MessageId
  readonly by: string
}

export interface DeliveryHistory {
  readonly accepted: readonly AcceptedMessage[]
  readonly effects: readonly MessageEffect[]
  /** Dead-lettered messages, which must have no effect. */
  readonly givenUp: readonly MessageId[]
  /** No deliveries are pending, so missing messages are lost. */
  readonly isWhole: boolean
}

export function messagesById(history: DeliveryHistory): Map<MessageId, AcceptedMessage> {
  return new Map(history.accepted.map((message) => [message.id, message]))
}
