import { defineApp } from 'troupe'

export const app = defineApp({ name: 'site', web: { dir: new URL('./site', import.meta.url) } })
