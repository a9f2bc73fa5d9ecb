// Lets the examples that have their own package.json import this checkout as `troupe`, without an install.
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'

const root = dirname(import.meta.dirname)
const link = join(root, 'examples/node_modules/troupe')

mkdirSync(dirname(link), { recursive: true })
if (!existsSync(link)) symlinkSync(process.platform === 'win32' ? root : '../..', link, 'junction')
