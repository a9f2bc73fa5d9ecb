// Refuses a read that shows every user the entities that an access rule gives only to some.
import { Fault } from '../../runtime/faults/fault.ts'
import type { Role } from '../commands/framework/signature.ts'
import type { Rule } from './access-rules.ts'
import type { Caller } from '../commands/framework/access.ts'

/** Whether a rule narrows the entities of a type for the callers of a read, and no other rule lets them query all. */
export function isNarrowedFor(role: Role, type: string, rules: readonly Rule[]): boolean {
  const own = rules.filter(({ glob }) => glob.startsWith(`${type}/`))
  const implied = new Set(['public', ...(role === 'public' ? [] : ['user', role])])
  if (own.some((rule) => rule.query === true && !narrows(rule) && implied.has(rule.role))) return false
  return own.some((rule) => narrows(rule) && (role === 'public' || role === 'user' || rule.role === role))
}

function narrows({ allows, query }: Rule): boolean {
  return allows !== undefined || typeof query === 'function'
}

export const readScopeHint =
  'Limit its result with "caller". If each caller may see all that it returns, add isForEverybody: true.'

/** What one run of a read has looked at. */
export class ReadScope {
  readonly types: Set<string> = new Set()
  #hasUsedCaller = false
  /** Whether any of its calls has returned data. Until then, a filter by the caller has nothing to look at. */
  hasSeenData = false
  #isCopying = false
  #wasCopied = false

  /** Notices a spread of the context, which reads each member's descriptor just before its value. */
  observe<C extends object>(context: C): C {
    return new Proxy(context, {
      getOwnPropertyDescriptor: (target, name) => {
        this.#isCopying = name === 'caller'
        return Reflect.getOwnPropertyDescriptor(target, name)
      },
    })
  }

  /** Call it in the context's getter. A copy of the context has not looked at the caller until it reads a member of it. */
  hand(caller: Caller): Caller {
    if (!this.#isCopying) {
      this.#hasUsedCaller = true
      return caller
    }
    this.#isCopying = false
    this.#wasCopied = true
    const noting = (value: unknown): PropertyDescriptor => ({
      enumerable: true,
      get: () => {
        this.#hasUsedCaller = true
        return value
      },
    })
    const members = Object.entries({ attributes: undefined, ...caller }).map(
      ([name, value]) => [name, noting(value)] as const,
    )
    return Object.defineProperties({}, Object.fromEntries(members)) as Caller
  }

  /** Call before the result leaves. @throws {Fault} `read-unscoped` */
  check({ name, role }: { readonly name: string; readonly role: Role }, rules: readonly Rule[]): void {
    if (this.#hasUsedCaller || (this.#wasCopied && !this.hasSeenData)) return
    const narrowed = this.types.values().find((type) => isNarrowedFor(role, type, rules))
    if (narrowed !== undefined)
      throw new Fault(
        'read-unscoped',
        `Cannot run "${name}": it reads "${narrowed}", whose access rule depends on the caller, and never looks at "caller"`,
        { hint: readScopeHint },
      )
  }
}
