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
    const text = decodeFile(readFileSync(file), file).replaceAll(/\r\n?/g, '\n')
    // Node.js ends a value at its second quotation mark, and ignores the rest of the line.
    const [, cut] = /^(?:export )?(\w+)=(["'])(?:(?!\2).)*\2[ \t]*[^\s#]/m.exec(text) ?? []
    if (cut !== undefined)
      throw new Error(`the value of ${cut} contains its own quotation mark; enclose it in the other kind`)
    const all = parseEnv(text)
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
