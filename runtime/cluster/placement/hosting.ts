// Checks whether a member can run a given version of a definition.

/** `newer`: only a higher version is hosted, which can upgrade older state. A lower version cannot. */
export type Hosting = 'same' | 'newer' | 'none'

/** Extracts the name from `name@version`. */
export function definitionName(definition: string): string {
  return definition.slice(0, definition.lastIndexOf('@'))
}

/** The version of a definition that a member runs: there is one in a process; 0 if it has none. */
export function versionIn(hosts: readonly string[], name: string): number {
  const found = hosts.find((host) => host.startsWith(`${name}@`))
  return found === undefined ? 0 : Number(found.slice(name.length + 1))
}

/** Both arguments use the form `name@version`. */
export function hosting(hosts: readonly string[], definition: string): Hosting {
  if (hosts.includes(definition)) return 'same'
  const at = definition.lastIndexOf('@')
  const begin = definition.slice(0, at + 1)
  const version = Number(definition.slice(at + 1))
  const isNewer = hosts.some(
    (host) => host.length > begin.length && host.startsWith(begin) && Number(host.slice(at + 1)) > version,
  )
  return isNewer ? 'newer' : 'none'
}
