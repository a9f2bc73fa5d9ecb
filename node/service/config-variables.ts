// The tag `!env` of a configuration file, which puts environment variables into a value.
import type { ScalarTag } from 'yaml'
import type { Environment } from './settings.ts'

/** Stands for a value that cannot be made. That is an error only if no flag or variable overrides the value. */
export class UnusableValue {
  readonly problem: string

  constructor(problem: string) {
    this.problem = problem
  }
}

/** Stands for the value of a key that is left out. */
export const omitted: symbol = Symbol('omitted')

export function envTag(env: Environment): ScalarTag {
  return { tag: '!env', resolve: (template) => expand(template, env) }
}

/** `${NAME}` is required, `${NAME:-TEXT}` has a default, and `${NAME?}` leaves the key out. Empty counts as unset. */
function expand(template: string, env: Environment): string | symbol | UnusableValue {
  const pattern = /\$\{(\w+)(?:(\?)|:-([^{}]*))?\}/g
  const uses = [...template.matchAll(pattern)]
  if (uses.length === 0 || template.replaceAll(pattern, '').includes('${'))
    return new UnusableValue(`after !env, write \${NAME}, \${NAME:-DEFAULT} or \${NAME?}`)
  const valueOf = (name = ''): string | undefined => (env[name] === '' ? undefined : env[name])
  const unset = uses.filter(([, name, , fallback]) => (valueOf(name) ?? fallback) === undefined)
  if (unset.some((use) => use[2] === '?')) return omitted
  if (unset[0] !== undefined) return new UnusableValue(`the variable ${unset[0][1]} is not set`)
  return template.replaceAll(pattern, (_, name: string, _mark, fallback: string) => valueOf(name) ?? fallback)
}

export function findUnusable(
  value: unknown,
  path: readonly string[] = [],
): { key: string; problem: string } | undefined {
  if (value instanceof UnusableValue) return { key: path.join('.'), problem: value.problem }
  for (const [key, member] of typeof value === 'object' && value !== null ? Object.entries(value) : []) {
    const found = findUnusable(member, [...path, key])
    if (found !== undefined) return found
  }
  return undefined
}
