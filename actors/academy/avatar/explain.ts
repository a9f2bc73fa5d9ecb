// Adds to the sandbox's error messages what a beginner needs to fix them.
import { messageOf } from '../../shared/values.ts'
import { findCommonMistake } from './common-mistakes.ts'
import { explainLayout, explainLookAlike } from './look-alikes.ts'
import { loadProgram, runHandler } from './program.ts'
import { scriptApi } from './script-api.ts'
import { findUnpaired, maskText, namesIn, similarName, wrapLoopConditions } from './source-scan.ts'
import type { Call, ProgramState } from './program.ts'
import type { Code, Environment } from './protocol.ts'

/** Longer code gets the plain message, because the scans run outside the sandbox's limits. */
const explainedLengthMax = 16_384

/** The failed call. It is repeated without effects to find an endless loop. */
export interface Attempt {
  readonly call: Call
  readonly state: ProgramState
  readonly environment: Environment
}

const noWaiting =
  "Your code cannot wait. Call after(1000, 'name'), and continue in function onTimer({ name })."
const unavailable: Readonly<Record<string, string>> = {
  memory: 'memory exists only inside a function. Give it a first value there, as in memory.sum ??= 0.',
  setTimeout: noWaiting,
  sleep: noWaiting,
  await: noWaiting,
  setInterval: "Call every(1000, 'name'), and do the work in function onTimer({ name }).",
  clearTimeout: "Use cancel('name').",
  clearInterval: "Use cancel('name').",
  print: 'Use console.log(…).',
  alert: 'Use console.log(…) or say(…).',
  prompt: 'Input arrives as an event, such as function onHear({ from, text }).',
  fetch: 'Avatars have no network. They send messages with tell(avatar, text).',
  require: 'Avatars cannot import modules.',
  document: 'Your code runs on a node, not in this page.',
  window: 'Your code runs on a node, not in this page.',
}
const knownNames = [
  ...scriptApi.map(({ name }) => name),
  ...'console Math JSON Number String Object Array Date function return const true false'.split(' '),
]
const methodNames =
  'log push pop includes length join split slice trim startsWith indexOf toUpperCase toLowerCase floor random parse'.split(
    ' ',
  )

/** Throws with the line of the loop that has run the longest and is still running. Printing would use up its time. */
const loopWatch = `console.log = () => {}
const loopWatch$ = ((loops, turns) => (line, isTrue) => {
  if (!isTrue) return !loops.delete(line) && false
  loops.set(line, ++turns)
  if (turns > 4000) throw new Error('endless loop on line ' + [...loops].find(([, last]) => last > 1000)[0])
  return true })(new Map(), 0);`
  .replaceAll('\n', ';')
  .replace('{;', '{')

export async function explainError(message: string, code: Code, attempt?: Attempt): Promise<string> {
  const { language, source } = code
  if (language === 'wasm' || source.length > explainedLengthMax) return message
  const [, place, what = message] = /^avatar\.js(?::(\d+))?: (.*)/s.exec(message) ?? []
  const lineText = maskText(source).split('\n')[Number(place) - 1] ?? ''
  const layout = /^(Syntax|Reference|Type)Error/.test(what)
    ? explainLayout(lineText, [...knownNames, ...methodNames, 'let', 'for', 'while', 'else'])
    : undefined
  const { line = place, advice } =
    layout !== undefined
      ? { line: undefined, advice: layout }
      : what.startsWith('ran for more than')
        ? await findEndlessLoop(source, attempt)
        : what.startsWith('SyntaxError')
          ? syntaxAdvice(source, what, lineText)
          : { line: undefined, advice: runtimeAdvice(source, what, lineText) }
  if (advice === undefined) return message
  // The parser names the token at which it gave up, which misleads when the cause is a bracket before it.
  const summary = /has no (closing|opening)/.test(advice) ? 'SyntaxError' : what.replace(/\.$/, '')
  return `avatar.js${line === undefined ? '' : `:${line}`}: ${summary}. ${advice}`
}

export function missingFunction(name: string, { language, source }: Code): string {
  const isScanned = language === 'javascript' && source.length <= explainedLengthMax
  const similar = isScanned ? similarName(name, namesIn(source)) : undefined
  const lookAlike = similar && explainLookAlike(source, similar, name)
  if (lookAlike !== undefined) return `Add the function ${name}. ${lookAlike}`
  return `Add the function ${name}.${similar === undefined ? '' : ` You wrote ${similar}: spelling and capitals matter.`}`
}

/** @param facts what the check expected and what it got */
export function explainWrongLetter({ language, source }: Code, facts: string): string | undefined {
  if (language === 'wasm' || source.length > explainedLengthMax) return undefined
  // A single letter, such as the Russian word а, would match by chance.
  return explainLookAlike(source, source, facts.replaceAll(/\b\w\b/g, ''))
}

export function explainWrongResult({ language, source }: Code): string | undefined {
  return language === 'javascript' && source.length <= explainedLengthMax
    ? findCommonMistake(source)
    : undefined
}

interface Advice {
  readonly line?: number | undefined
  readonly advice: string | undefined
}

function syntaxAdvice(source: string, what: string, lineText: string): Advice {
  if (what.includes('JSON') || (/JSON\.parse/.test(lineText) && findUnpaired(source) === undefined))
    return { advice: 'JSON.parse was given text that is not JSON. Catch this error with try and catch.' }
  const unpaired = findUnpaired(source)
  if (unpaired !== undefined) return unpaired
  const lookAlike = explainLookAlike(source, lineText, '')
  if (lookAlike !== undefined) return { advice: lookAlike }
  if (/\bawait\b/.test(lineText)) return { advice: `Leave out await. ${noWaiting}` }
  if (/\bimport\b/.test(lineText)) return { advice: unavailable['require'] }
  if (lineText.includes('=<')) return { advice: 'Write <= instead of =<.' }
  if (what.includes('redefinition'))
    return { advice: 'This name is declared twice. Leave out the second let or const.' }
  const [, first = ''] = /^\s*(\w+)\s+\w/.exec(lineText) ?? []
  const keyword = similarName(first, ['function', 'const', 'let', 'return'])
  if (keyword !== undefined) return { advice: `Did you mean ${keyword} instead of ${first}?` }
  return { advice: 'Look at this line and the one before it for a missing comma, operator or quote.' }
}

function runtimeAdvice(source: string, what: string, lineText: string): string | undefined {
  const [, name] = /^ReferenceError: '?(.+?)'? is not defined/.exec(what) ?? []
  if (name !== undefined) {
    if (Object.hasOwn(unavailable, name)) return unavailable[name]
    const similar = similarName(name, [...knownNames, ...namesIn(source)])
    // The letter may be in this use of the name, or in its declaration.
    const letter =
      explainLookAlike(source, name, maskText(source)) ?? explainLookAlike(source, maskText(source), name)
    if (letter !== undefined) return letter
    if (similar !== undefined) return `Did you mean ${similar}?`
    return `Declare it with let ${name} = …, or put it in quotes if it is text.`
  }
  const lookAlike = what.startsWith('TypeError')
    ? explainLookAlike(source, lineText || maskText(source), '')
    : undefined
  if (lookAlike !== undefined) return lookAlike
  if (what.includes('is not granted here'))
    return 'Actions work only inside a function, such as function onStart() { … }. The academy calls it for you: do not call it yourself.'
  if (what.includes('A timer needs a delay'))
    return 'The delay comes first, in milliseconds: 1000 is one second.'
  if (what.includes('cannot hold NaN'))
    return 'NaN means "not a number": the calculation used a missing value, or one that is not a number.'
  if (what.includes('is read-only')) return 'A const cannot change. Declare it with let.'
  if (what.includes('stack overflow')) return 'A function calls itself without end.'
  const [, uncalled, member] = /(?<![.\w])(look|inventory)\.(\w+)/.exec(maskText(source)) ?? []
  const isOwnVariable = new RegExp(String.raw`\b${uncalled}\s*=[^=]`).test(source)
  if (what.startsWith('TypeError') && uncalled !== undefined && !isOwnVariable)
    return `${uncalled} is a function, so call it with brackets: ${uncalled}().${member}.`
  if (/cannot read property .* of (undefined|null)/.test(what))
    return /\bmemory\b/.test(lineText || source)
      ? 'The value before the dot does not exist yet. Give it a first value, as in memory.list ??= [].'
      : 'The value before the dot does not exist. Check its spelling, and print it with console.log.'
  if (!what.includes('not a function')) return undefined
  if (/\.length\s*\(/.test(lineText)) return 'length is a number, so write it without brackets.'
  const [advice] = [...lineText.matchAll(/\.(\w+)\s*\(/g)].flatMap(([, method = '']) => {
    const similar = methodNames.includes(method) ? undefined : similarName(method, methodNames)
    return similar === undefined ? [] : `Did you mean ${similar} instead of ${method}?`
  })
  return advice ?? 'Check the spelling of the name before the (, and that it is a function.'
}

async function findEndlessLoop(source: string, attempt: Attempt | undefined): Promise<Advice> {
  const watched: Code = {
    language: 'javascript',
    source: loopWatch + wrapLoopConditions(source, 'loopWatch$'),
  }
  const error = await loadProgram(watched).then(
    (program) => attempt && runHandler(program, attempt.call, attempt.state, attempt.environment).error,
    messageOf,
  )
  const [, line] = /endless loop on line (\d+)/.exec(error ?? '') ?? []
  const repeat = "To repeat something for ever, use every(1000, 'name')."
  if (line === undefined) return { advice: `Look for a loop that never ends. ${repeat}` }
  return {
    line: Number(line),
    advice: `The loop on line ${line} does not end in time: check that its condition becomes false. ${repeat}`,
  }
}
