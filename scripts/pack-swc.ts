// Copies SWC into the build with its WebAssembly compressed, which saves three quarters of its 18 MB in every install.
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { constants, zstdCompressSync } from 'node:zlib'

const reading = "require('fs').readFileSync(path)"

export function packSwc(root: string): void {
  const from = join(root, 'node_modules/@swc/wasm')
  const to = join(root, 'dist/node/modules/typescript')
  const { version, license } = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8')) as Record<
    string,
    string
  >
  const bindings = readFileSync(join(from, 'wasm.js'), 'utf8')
  if (!bindings.includes(reading)) throw new Error('@swc/wasm has changed how it reads its WebAssembly')
  const notice = `// @swc/wasm ${version} by the SWC contributors, under ${license}. Changed to read a compressed file.\n`
  const decompressing = "require('zlib').zstdDecompressSync(require('fs').readFileSync(path + '.zst'))"
  mkdirSync(to, { recursive: true })
  writeFileSync(join(to, 'swc.cjs'), notice + bindings.replace(reading, decompressing))
  cpSync(join(from, 'LICENSE'), join(to, 'swc.LICENSE'))
  const params = { [constants.ZSTD_c_compressionLevel]: 12 }
  writeFileSync(
    join(to, 'wasm_bg.wasm.zst'),
    zstdCompressSync(readFileSync(join(from, 'wasm_bg.wasm')), { params }),
  )
}
