// The light or dark theme: the system's, unless the user has chosen one.
import { Store } from './store.ts'

const storageKey = 'troupe-theme'
const system = matchMedia('(prefers-color-scheme: dark)')
system.addEventListener('change', applyTheme)

export const isDark: Store<boolean> = new Store(false)

export function applyTheme(): void {
  const theme = localStorage.getItem(storageKey) ?? (system.matches ? 'dark' : 'light')
  document.documentElement.dataset['theme'] = theme
  isDark.set(theme === 'dark')
}

export function toggleTheme(): void {
  localStorage.setItem(storageKey, isDark.get() ? 'light' : 'dark')
  applyTheme()
}

/** The value of a CSS variable, for drawing on a canvas. */
export function themeValue(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`)
}
