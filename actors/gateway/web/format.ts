// Formats amounts that are often far below a cent.
const currency = { style: 'currency', currency: 'USD' } as const
const dollars = new Intl.NumberFormat('en-US', currency)
const fractions = new Intl.NumberFormat('en-US', { ...currency, maximumSignificantDigits: 2 })

export function formatUsd(amount: number): string {
  return (amount > 0 && amount < 0.1 ? fractions : dollars).format(amount)
}
