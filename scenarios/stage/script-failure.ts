// Says where in its script a scenario has failed.
import { relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Fault } from '../../runtime/faults/fault.ts'

/** Returns the error as it is unless its stack passes through the script. */
export function withScriptLine(error: unknown, scriptUrl: string): unknown {
  if (!(error instanceof Error)) return error
  const file = fileURLToPath(scriptUrl)
  const frame = new RegExp(`(?:${RegExp.escape(scriptUrl)}|${RegExp.escape(file)})[^:\\n]*:(\\d+)`)
  const line = frame.exec(error.stack ?? '')?.[1]
  if (line === undefined) return error
  const place = `${relative('.', file)}:${line}`
  if (Fault.is(error)) return Fault.from({ ...error.toJSON(), message: `${error.message} (at ${place})` })
  return new Fault(
    'command-failed',
    `The scenario failed at ${place}: ${error.message.trim().replaceAll(/\s+/g, ' ')}`,
    {
      hint: 'The timeline above shows what happened before.',
    },
  )
}
