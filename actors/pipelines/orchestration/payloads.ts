// Derives the event types of `Self` from a table of event functions.

export type Payloads<E extends Record<string, (...args: never[]) => unknown>> = {
  [Name in keyof E]: Parameters<E[Name]> extends [unknown, infer Payload] ? Payload : unknown
}
