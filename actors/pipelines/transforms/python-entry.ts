// The confined process that runs a Python transform. It may not read other modules of this package.
import { constants } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type * as Pyodide from 'pyodide'

const driver = `
import decimal, json, traceback

def load(text):
    global call
    request = json.loads(text)
    scope = {'__name__': 'transform'}
    exec(compile(request['source'], 'transform.py', 'exec'), scope)
    function = scope['transform']
    call = function if function.__code__.co_argcount == 1 else lambda row: function(row, request['params'])

def parse_float(text):
    return float(text) if decimal.Decimal(repr(float(text))) == decimal.Decimal(text) else decimal.Decimal(text)

def encode(value):
    if isinstance(value, dict):
        return '{' + ','.join(json.dumps(str(key)) + ':' + encode(item) for key, item in value.items()) + '}'
    if isinstance(value, (list, tuple)) or hasattr(value, '__next__'):
        return '[' + ','.join(map(encode, value)) + ']'
    if isinstance(value, decimal.Decimal):
        return format(value, 'f') if value.is_finite() else json.dumps(float(value))
    return json.dumps(value, default=str)

def transform_row(row):
    try:
        return encode({'value': call(row)})
    except Exception as error:
        return encode({'error': traceback.format_exception_only(error)[-1].strip()})

def transform_rows(text):
    return '[' + ','.join(map(transform_row, json.loads(text, parse_float=parse_float))) + ']'
`

// Pyodide reads these constants through an API that the permission model disables. The model does not cover signals.
Object.assign(process, {
  binding: () => ({ fs: constants }),
  kill: undefined,
  _kill: undefined,
  _debugProcess: undefined,
})

const printed: string[] = []
function print(line: string): void {
  if (printed.length < 20) printed.push(line.slice(0, 500))
}

const { loadPyodide } = (await import(pathToFileURL(process.argv[2] ?? '').href)) as typeof Pyodide
const python = await loadPyodide({ jsglobals: Object.create(null) as object, stdout: print, stderr: print })
python.runPython(driver)

// Python polls this buffer, so an endless loop ends when the node is killed.
const parentId = process.ppid
let polls = 0
const orphanCheck = Object.defineProperty({}, 0, {
  get: () => (++polls % 1000 === 0 && process.ppid !== parentId ? process.exit(1) : 0),
  set() {},
})
python.setInterruptBuffer(orphanCheck as Uint8Array)

process.on('message', ({ name, text }: { name: string; text: string }) => {
  try {
    const run = python.runPython(name) as (text: string) => string
    process.send?.({ text: run(text), printed: printed.splice(0) })
  } catch (error) {
    const lines = String(error).trim().split('\n')
    const place = lines.findLast((line) => line.includes('"transform.py"'))?.trim()
    process.send?.({
      error: `${lines.at(-1)}${place === undefined ? '' : ` (${place})`}`,
      printed: printed.splice(0),
    })
  }
})
