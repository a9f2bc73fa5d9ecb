// An actor module that reads the real clock only at import time, as some dependencies do.
import { defineActor } from 'troupe'

const importedMs = Date.now()

export const hasty = defineActor('hasty', { on: { importedMs: () => importedMs } })
