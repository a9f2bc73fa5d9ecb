// Tells `troupe dev` about files that affect loading without being imported, such as tsconfig.json or a missing module.

export const consultedFileListeners: Set<(path: string) => void> = new Set()

export function noteConsulted(path: string): void {
  for (const listener of consultedFileListeners) listener(path)
}
