// Actors that number what they send and check the order of what they receive.
import { defineActor } from 'troupe'

/** Shared by all simulated threads: the numbers that were sent and received, by "sender>receiver". */
export const tally = {
  sent: new Map<string, number>(),
  received: new Map<string, number[]>(),
  sleep: undefined,
}

export function nextNote(from: string, to: string) {
  const pair = `${from}>${to}`
  tally.sent.set(pair, (tally.sent.get(pair) ?? 0) + 1)
  return { pair, number: tally.sent.get(pair) }
}

function record({ pair, number }) {
  tally.received.set(pair, [...(tally.received.get(pair) ?? []), number])
  return number
}

const on = {
  /** With `busyMs` it is slower than its senders, so that a handoff has to carry its mailbox. */
  async note(_self, note) {
    record(note)
    if (note.busyMs) await tally.sleep(note.busyMs)
    return note.number
  },
  relay: (self, to) => to.tell('note', nextNote(self.path, to.path)),
}

export const courier = defineActor('courier', { on })
export const depot = defineActor('depot', { on })
