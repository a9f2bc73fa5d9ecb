// An ordered, bidirectional channel between baseline threads.

export type MessageHandler = (to: number, kind: number, payload: unknown) => void

/** `limit` implements this with two rings, and `postmessage` with a MessagePort. */
export interface Link {
  /** Small numbers stand for the names that actors and messages have elsewhere. */
  tell(to: number, kind: number, payload: unknown): void
  /** Must be called once, before anything can come. */
  listen(onMessage: MessageHandler): void
}
