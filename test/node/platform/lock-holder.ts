// A process that locks a folder, prints the result, and runs until killed or stdin closes.
import { SystemDurableDisk } from '../../../node/platform/system/system-durable-disk.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

const [folder = ''] = process.argv.slice(2)

try {
  await new SystemDurableDisk().lock(folder)
  console.log('locked')
} catch (error) {
  console.log(Fault.is(error) ? error.code : String(error))
}
process.stdin.resume()
