// Type-checks an app that relies on inferred input, configuration and state.
export { app } from '../support/shop-app.ts'
