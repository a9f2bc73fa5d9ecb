// Parses tokens into the values of a command's parameters.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { argumentInvalid, optionUnknown } from '../../commands/framework/input.ts'
import {
  isNegatable,
  optionName,
  optionWords,
  parametersOf,
  parseDuration,
  usageOf,
} from '../../commands/framework/usage.ts'
import { isRounded } from '../../platform/json/exact-numbers.ts'
import { literal } from './literal.ts'
import { LocalFile } from '../../commands/framework/parameters.ts'
import type { AnyParameter } from '../../commands/framework/parameters.ts'
import type { AnySignature } from '../../commands/framework/signature.ts'
import type { Token } from './tokens.ts'

/** Parsed values, not yet checked against their bounds. */
export interface ParsedArguments {
  readonly values: Record<string, unknown>
  /** `--json`, which every command takes. */
  readonly isJson: boolean
  /** `--help`, likewise. */
  readonly isHelp: boolean
  /** The tokens left over with `stopsAtPosition`. */
  readonly rest: readonly Token[]
}

export interface ParseOptions {
  /** Stop parsing at the first positional argument. */
  readonly stopsAtPosition?: boolean
}

type Named = [name: string, parameter: AnyParameter]

/**
 * Reads the words after a command's name. Options may stand anywhere, as `--name VALUE` or `--name=VALUE`; `--` ends them.
 * @throws {Fault} `option-unknown` `argument-missing` `argument-invalid` `argument-unexpected` `payload-invalid`
 */
export async function readArguments(
  signature: AnySignature,
  tokens: readonly Token[],
  how: ParseOptions = {},
): Promise<ParsedArguments> {
  const reading = new ArgumentParser(signature, how)
  reading.sort(tokens)
  await reading.read()
  return reading
}

class ArgumentParser implements ParsedArguments {
  readonly values: Record<string, unknown> = {}
  isJson = false
  isHelp = false
  rest: Token[] = []
  readonly #signature: AnySignature
  readonly #how: ParseOptions
  readonly #options: { readonly named: Named; readonly text: string }[] = []
  readonly #positions: Token[] = []

  constructor(signature: AnySignature, how: ParseOptions) {
    this.#signature = signature
    this.#how = how
  }

  /** Separates options from positional arguments. */
  sort(tokens: readonly Token[]): void {
    for (let at = 0; at < tokens.length; at++) {
      const token = tokens[at]
      if (token === undefined) return
      if (token.text === '--') {
        this.#takeAll(tokens.slice(at + 1))
        return
      }
      if (!this.#isOption(token.text)) {
        if (this.#how.stopsAtPosition === true) {
          this.rest = tokens.slice(at)
          return
        }
        this.#positions.push(token)
      } else if (this.#takeOption(token.text, tokens[at + 1]?.text)) at++
    }
  }

  /** Turns words into values. */
  async read(): Promise<void> {
    for (const { named, text } of this.#options) {
      // Sequential, so that the first invalid option is the one reported.
      this.#put(named, await valueOf(this.#signature.name, named, text))
    }
    let at = 0
    for (const named of parametersOf(this.#signature)) {
      const [name, parameter] = named
      if (parameter.place === 'rest') {
        await this.#readRest(named, this.#positions.slice(at))
        at = this.#positions.length
      } else if (parameter.place === 'position') {
        const token = this.#positions[at]
        if (token !== undefined) this.values[name] = await valueOf(this.#signature.name, named, token.text)
        at++
      }
    }
    const extra = this.#positions[at]
    if (extra !== undefined && !this.isHelp) throw this.#unexpected(extra.text)
  }

  #takeAll(tokens: readonly Token[]): void {
    if (this.#how.stopsAtPosition === true) this.rest = [...tokens]
    else this.#positions.push(...tokens)
  }

  #isOption(text: string): boolean {
    return (
      text === '-h' ||
      /^--[a-zA-Z]/.test(text) ||
      (/^-[a-zA-Z]$/.test(text) && this.#byShort(text.slice(1)) !== undefined)
    )
  }

  #byShort(letter: string): Named | undefined {
    return parametersOf(this.#signature).find(([, { short }]) => short === letter)
  }

  #byLong(word: string): Named | undefined {
    return parametersOf(this.#signature).find(
      ([name, { place }]) => place === 'option' && optionName(name) === word,
    )
  }

  /** Returns whether the option also consumed the next token. */
  #takeOption(text: string, next: string | undefined): boolean {
    const cut = text.indexOf('=')
    const word = text.startsWith('--') ? text.slice(2, cut === -1 ? undefined : cut) : ''
    if (word === 'json' || word === 'help' || text === '-h') {
      if (word === 'json') this.isJson = true
      else this.isHelp = true
      return false
    }
    const named = word === '' ? this.#byShort(text.slice(1)) : this.#byLong(word)
    if (named === undefined) {
      const negated = cut === -1 && word.startsWith('no-') ? this.#byLong(word.slice(3)) : undefined
      if (negated === undefined || !isNegatable(negated[1])) throw optionUnknown(this.#signature, word)
      this.#options.push({ named: negated, text: 'false' })
      return false
    }
    if (named[1].kind === 'flag' && !isCountOf(named[1], next)) {
      this.#options.push({ named, text: cut === -1 ? 'true' : text.slice(cut + 1) })
      return false
    }
    // An empty variable in a shell script must not turn `--dry-run` into a value.
    const [following = ''] = /^--[^=]+/.exec(next ?? '') ?? []
    if (cut === -1 && optionWords(this.#signature).includes(following)) throw this.#valueMissing(named)
    const value = cut === -1 ? next : text.slice(cut + 1)
    if (value === undefined || value === '') throw this.#valueMissing(named)
    this.#options.push({ named, text: value })
    return cut === -1
  }

  #put([name, parameter]: Named, value: unknown): void {
    if (parameter.isRepeated === true)
      this.values[name] = [...((this.values[name] ?? []) as unknown[]), value]
    else if (this.values[name] === undefined) this.values[name] = value
    else
      throw new Fault(
        'argument-invalid',
        `Cannot run "${this.#signature.name}": --${optionName(name)} is given twice`,
        { hint: 'Pass the option only once.', details: { parameter: `--${optionName(name)}` } },
      )
  }

  async #readRest([name, parameter]: Named, tokens: readonly Token[]): Promise<void> {
    if (tokens.length === 0) return
    if (parameter.isRepeated === true) {
      this.values[name] = await Promise.all(tokens.map(({ text }) => literal(text)))
      return
    }
    const text = tokens.map((token) => token.text).join(' ')
    this.values[name] = parameter.kind === 'text' ? text : await literal(text)
  }

  #valueMissing([name]: Named): Fault {
    return new Fault(
      'argument-missing',
      `Cannot run "${this.#signature.name}": --${optionName(name)} has no value`,
      {
        hint: `Usage: ${usageOf(this.#signature)}`,
      },
    )
  }

  #unexpected(text: string): Fault {
    return new Fault(
      'argument-unexpected',
      `Cannot run "${this.#signature.name}": unexpected argument "${escapeText(text, 60)}"`,
      {
        hint: `Usage: ${usageOf(this.#signature)}`,
      },
    )
  }
}

/** Reads one word. */
async function valueOf(command: string, [name, parameter]: Named, text: string): Promise<unknown> {
  switch (parameter.kind) {
    case 'payload':
      return literal(text)
    case 'json':
      return text.startsWith('@') ? new LocalFile(text.slice(1)) : literal(text)
    case 'content':
      return new LocalFile(await unquoted(text))
    case 'number':
      if (isRounded(text)) throw argumentInvalid({ command, name }, text, 'a number that can be kept exactly')
      return text.trim() === '' || Number.isNaN(Number(text)) ? text : Number(text)
    case 'count':
      if (/^-?\d+$/.test(text)) return Number(text)
      throw argumentInvalid({ command, name }, text, 'a whole number')
    case 'duration':
      return duration(command, name, text)
    case 'flag':
      if (isCountOf(parameter, text)) return Number(text)
      return text === 'true' ? true : text === 'false' ? false : text
    default:
      return unquoted(text)
  }
}

/** A flag with a `max` may be followed by a number. */
function isCountOf({ max }: AnyParameter, text = ''): boolean {
  return max !== undefined && /^\d+$/.test(text)
}

async function unquoted(text: string): Promise<string> {
  return /^["']/.test(text) ? String(await literal(text)) : text
}

function duration(command: string, name: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  const isNumber = /^\d+(?:\.\d+)?$/.test(text)
  throw argumentInvalid(
    { command, name },
    text,
    'a duration with a unit',
    isNumber
      ? `Write ${text}s for seconds or ${text}ms for milliseconds.`
      : 'Write a number and ms, s, m or h: 200ms, 5s, 2m.',
  )
}
