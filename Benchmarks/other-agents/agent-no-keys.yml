name: payer
model: openai:any
tools:
  - name: transfer
    description: Pays money.
    http: POST ${BANK_URL}/transfer
    arguments: {to: string, amount: integer}
    effect: unprotected
