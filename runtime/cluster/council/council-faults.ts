// Faults raised by the council.
import { Fault } from '../../faults/fault.ts'
import type { Refusal } from '../raft/message.ts'

/** @param attempted the message prefix, such as `Cannot commit a command` */
export function unreachable(attempted: string, timeoutMs: number, leader: number | undefined): Fault {
  const who = leader === undefined ? 'there is no leader' : `the leader, member ${leader}, did not respond`
  return new Fault('council-unreachable', `${attempted}: no quorum within ${timeoutMs} ms, ${who}`, {
    hint: 'Check that a majority of voters is reachable, then read the outcome before retrying.',
    details: { timeoutMs, leader: leader ?? null },
    outcome: 'unknown',
  })
}

export function counterReused(attempted: string): Fault {
  return new Fault(
    'council-unreachable',
    `${attempted}: this node was restored from an older copy and is catching up`,
    {
      hint: 'Read the outcome, then retry.',
      outcome: 'unknown',
    },
  )
}

export function full(attempted: string, waiting: number, isHere: boolean): Fault {
  const where = isHere
    ? `${waiting} requests are pending on this node`
    : 'the leader has too many uncommitted entries'
  return new Fault('council-full', `${attempted}: ${where}`, {
    hint: 'Wait for pending requests, then retry.',
    details: { waiting },
    outcome: isHere ? 'known' : 'unknown',
  })
}

export function stopped(attempted: string, cause: unknown): Fault {
  return new Fault('council-stopped', `${attempted}: the council has stopped on this node`, {
    hint: 'Check the cause, then restart the node.',
    outcome: 'unknown',
    ...(cause === undefined ? {} : { cause }),
  })
}

export function commandTooLarge(bytes: number, bytesMax: number): Fault {
  return new Fault(
    'command-too-large',
    `Cannot commit a command: it has ${bytes} bytes, expected 1 to ${bytesMax}`,
    {
      hint: 'Store large data elsewhere and propose a reference to it.',
      details: { bytes, bytesMax },
    },
  )
}

/** The outcome is unknown: a previous leader may have committed the proposal. */
export function forbidden(attempted: string): Fault {
  return new Fault('proposal-forbidden', `${attempted}: this node is not authorized to propose it`, {
    hint: 'Use the console of an initial or trusted node.',
    outcome: 'unknown',
  })
}

const whyUnchanged: Readonly<Record<Refusal, string>> = {
  full: 'the leader has too many uncommitted entries',
  'change-under-way': 'another change is not committed yet',
  'leader-too-new': 'the leader has not committed an entry in its term yet',
  'not-following': 'the member does not follow the leader',
  behind: 'the member has not caught up',
  'not-durable': 'the member has no durable storage',
  'last-voter': 'the member is the last voter',
  'voters-full': 'the voter limit is reached',
  'already-so': 'the change is already in effect',
  forbidden: 'this node is not authorized',
}

export function votersUnchanged(why: Refusal): Fault {
  return new Fault('voters-unchanged', `Cannot change voters: ${whyUnchanged[why]}`, {
    hint: 'Resolve the reason given in the details, then retry.',
    details: { why },
  })
}

export function damaged(file: string, how: string): Fault {
  return new Fault('council-damaged', `Cannot open the council's log: "${file}" ${how}`, {
    hint: 'Move the "council" folder away and restart: the node fetches the log from the leader.',
    details: { file },
  })
}

export function ended(cause: unknown): Fault {
  return new Fault('council-stopped', 'The council stopped after an invariant violation or a disk failure', {
    hint: 'Check the cause, keep a copy of the folder for diagnosis, and restart the node.',
    cause,
    outcome: 'unknown',
  })
}
