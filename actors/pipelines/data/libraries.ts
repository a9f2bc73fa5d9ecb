// Loads optional peer dependencies, and turns their errors into faults.
import { Fault } from 'troupe'
import { checkVersion, installCommand, installedVersion } from './library-versions.ts'
import type { Library } from './library-versions.ts'

const checked = new Set<Library>()

export async function loadLibrary<T>(name: Library, load: () => Promise<T> | T): Promise<T> {
  if (!checked.has(name)) {
    const warning = checkVersion(name, installedVersion(name))
    if (warning !== undefined) process.emitWarning(warning)
    checked.add(name)
  }
  try {
    return await load()
  } catch (error) {
    if (!String((error as NodeJS.ErrnoException).code).endsWith('MODULE_NOT_FOUND')) throw error
    throw new Fault('library-missing', `This pipeline needs the package ${name}, which is not installed`, {
      hint: `Run: ${installCommand(name)}`,
      cause: error,
    })
  }
}

export function messageOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(messageOf).join('; ')
  if (!(error instanceof Error)) return String(error)
  return error.cause instanceof Error && !Fault.is(error)
    ? `${error.message}: ${messageOf(error.cause)}`
    : error.message
}
