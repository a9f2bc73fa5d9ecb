// Bounds and cleans an avatar's reply, which an untrusted host may have made up.
import {
  actionCapabilities,
  avatarActionsMax,
  avatarLogLinesMax,
  avatarMemoryBytesMax,
  avatarTimerMsMin,
  avatarTimersMax,
} from '../avatar/protocol.ts'
import { clean } from '../text.ts'
import type { Action, ActionName, RunRequest, RunResult, Timer } from '../avatar/protocol.ts'

/** The most CPU time that one event of an avatar counts for. */
const eventCpuMsMax = 50

/** Drops actions that the request did not grant. */
export function checkRunResult(
  reply: unknown,
  request: Pick<RunRequest, 'capabilities' | 'heapBytesMax'>,
): RunResult {
  const { actions, timers, logs, error, cpuMs, heapBytes, memoryBytes } = Object(reply) as Record<
    string,
    unknown
  >
  return {
    actions: list(actions, avatarActionsMax).flatMap((action): Action[] => {
      const [name, ...args] = list(action, 4).map(text) as [ActionName, ...string[]]
      return request.capabilities.includes(actionCapabilities[name]) ? [[name, ...args]] : []
    }),
    timers: list(timers, avatarTimersMax).map(timer),
    logs: list(logs, avatarLogLinesMax).map(text),
    error: text(error) || undefined,
    cpuMs: amount(cpuMs, eventCpuMsMax),
    heapBytes: amount(heapBytes, request.heapBytesMax),
    memoryBytes: amount(memoryBytes, avatarMemoryBytesMax),
  }
}

function timer(value: unknown): Timer {
  const { name, dueMs, everyMs } = Object(value) as Record<string, unknown>
  const interval = amount(everyMs)
  return {
    name: text(name),
    dueMs: amount(dueMs),
    everyMs: interval === 0 ? 0 : Math.max(interval, avatarTimerMsMin),
  }
}

function list(value: unknown, lengthMax: number): unknown[] {
  return Array.isArray(value) ? value.slice(0, lengthMax) : []
}

function text(value: unknown): string {
  return typeof value === 'string' ? clean(value) : ''
}

function amount(value: unknown, max = Number.MAX_SAFE_INTEGER): number {
  return typeof value === 'number' && value > 0 ? Math.min(value, max) : 0
}
