extension CrashFile {
    /// A first file, for the user to adapt.
    package static let example: String = """
        # Run this test with 'holdfast verify agent'. docs/reference/crash-files.md lists all fields.
        # {run} becomes the id of the run, and {dir} an empty folder of its own.
        start: python app.py start {run} "Pay the bills."
        # This command continues a run after a crash. Without it, 'start' is given again.
        resume: python app.py resume {run}
        # approve: python app.py approve {run}
        # cancel: python app.py cancel {run}

        # OPENAI_BASE_URL and ANTHROPIC_BASE_URL lead to a stand-in, which follows this script.
        model:
          script: plan.json

        effects:
          # The program takes the address of the service from this variable, and reaches a stand-in.
          - variable: BANK_URL
            request: POST /transfer
            same: [to, amount]      # two requests with these fields equal are the same effect
            keys: Idempotency-Key   # delete this line if the real service knows no keys
          # - {variable: TOOLS_URL, mcp: send_mail, same: [to]}
          # - count: psql -Atc "select order_id, count(*) from refunds where run = '{run}' group by 1"

        """

    /// The script that belongs to ``example``.
    package static let exampleScript: String = """
        {"turns": [
          {"calls": [{"tool": "transfer", "arguments": {"to": "alice", "amount": 5}}]},
          {"calls": [{"tool": "transfer", "arguments": {"to": "bob", "amount": 7}}]},
          {"say": "Both bills are paid."}
        ]}

        """
}
