// Reads the environment variables of a `.env` file.
import { readFileSync, statSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { Fault } from '../../runtime/fault.ts'
import { describeThrown } from '../../runtime/thrown.ts'
import { decodeFile } from '../commands/validate-input.ts'
import type { Environment } from './settings.ts'

/** The file's variables that the process does not have already. @throws {Fault} `config-unreadable` */
export function variablesIn(file: string): Environment {
  try {
    const all = parseEnv(decodeFile(readFileSync(file), file).replaceAll(/\r\n?/g, '\n'))
    return Object.fromEntries(Object.entries(all).filter(([name]) => process.env[name] === undefined))
  } catch (error) {
    throw new Fault('config-unreadable', `Cannot read "${file}": ${describeThrown(error).message}`, {
      hint: 'Pass a text file with NAME=VALUE lines.',
    })
  }
}

/** The default file is optional, and may be the folder of a Python environment. @throws {Fault} `config-unreadable` */
export function devVariables(given: string | undefined): Environment {
  const hasFile = given !== undefined || statSync('.env', { throwIfNoEntry: false })?.isFile() === true
  return hasFile ? variablesIn(given ?? '.env') : {}
}
