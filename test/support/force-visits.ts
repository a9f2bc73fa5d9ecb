// Makes every node in this process visit entities from its first ask. `TEST_VISITS=1` loads it.
import { alwaysVisit, visitPolicy } from '../../node/hosting/visits/visit-policy.ts'

Object.assign(visitPolicy, alwaysVisit)
