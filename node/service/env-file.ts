// Reads the environment variables of a `.env` file.
import { readFileSync, statSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { Fault } from '../../runtime/faults/fault.ts'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { decodeFile } from '../commands/framework/validate-input.ts'
import { noteConfigurationFile } from './private-paths.ts'
import type { Environment } from './settings.ts'

/** Matches each line, or several for a quoted value. Captures the name, the quoted value, its quote and the rest. */
const entries = /^[ \t]*(?:(?:export +)?([\w.-]+)[ \t]*=[ \t]*((["'`])[^]*?\3)?)?(.*)/gm

/**
 * The file's variables that the process does not have already.
 * @param onSkipped makes a malformed entry no error
 * @throws {Fault} `config-unreadable`
 */
export function variablesIn(file: string, onSkipped?: (problem: string) => void): Environment {
  noteConfigurationFile(file)
  try {
    const text = decodeFile(readFileSync(file), file).replaceAll(/\r\n?/g, '\n')
    const isWellFormed = (entry: RegExpExecArray): boolean => {
      const problem = problemOf(entry)
      if (problem === undefined) return true
      if (onSkipped === undefined) throw new Error(problem)
      onSkipped(problem)
      return false
    }
    // Given the whole file, Node.js takes the next line as the value if only spaces follow a `=`.
    // It also keeps `export` in the name of an empty variable.
    const all = text
      .matchAll(entries)
      .filter(isWellFormed)
      .flatMap(([entry]) => Object.entries(parseEnv(`${entry.trim().replace(/^export +/, '')}\n`)))
    return Object.fromEntries(all.filter(([name]) => process.env[name] === undefined))
  } catch (error) {
    const message = Fault.is(error)
      ? error.message
      : `Cannot read "${file}": ${describeThrown(error).message}`
    throw new Fault('config-unreadable', message, {
      hint: 'Pass a UTF-8 file with NAME=VALUE lines.',
    })
  }
}

/** Node.js skips the lines that it does not understand, and cuts a value at its second quotation mark. */
function problemOf({ 1: name, 2: quoted, 4: rest = '', index, input }: RegExpExecArray): string | undefined {
  if (/^\s*(#|$)/.test(rest)) return undefined
  if (name === undefined) return `line ${input.slice(0, index).split('\n').length} is not NAME=VALUE`
  if (quoted === undefined ? /^["'`]/.test(rest) : quoted.includes('\n'))
    return `the value of ${name} has no closing quotation mark`
  return quoted && `the value of ${name} contains its own quotation mark; enclose it in the other kind`
}

/**
 * The default file is optional. It may be another tool's file with another syntax, or the folder of a Python environment.
 * @throws {Fault} `config-unreadable`, only for a file that is given
 */
export function devVariables(given: string | undefined, warn?: (message: string) => void): Environment {
  if (given !== undefined) return variablesIn(given)
  if (statSync('.env', { throwIfNoEntry: false })?.isFile() !== true) return {}
  try {
    return variablesIn('.env', (problem) => warn?.(`Skipped an entry of .env: ${problem}`))
  } catch (error) {
    warn?.(`Skipped .env. ${describeThrown(error).message}`)
    return {}
  }
}
