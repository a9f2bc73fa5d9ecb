// Makes every state in this thread use patches. `TEST_PATCHES=1` loads it for tests, and `--import` for the simulator.
import { patchPolicy } from '../../runtime/durable/state/patches/policy.ts'

Object.assign(patchPolicy, { stateBytesLeast: 0, chainBytesLeast: 4_096 })
