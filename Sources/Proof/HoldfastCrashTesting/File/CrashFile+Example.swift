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

    /// A first file with a race.
    package static let raceExample: String = """
        # Run this test with 'holdfast verify agent FILE'. docs/verify/races.md explains it.
        # {task} becomes the text of a task, and {run} its id. Both tasks share the id {race}, and the folder {dir}.
        # If the program keeps its locks and data under {race} or {dir}, pass that too: several runs then go at once.
        start: python app.py start {run} {task}

        # The stand-in service begins each run with these records. A request reads or writes the record at its path.
        data:
          /accounts/ann: {cents: 100}
        reads:
          - {variable: BANK_URL, request: "GET /accounts/{name}"}
        effects:
          # Add "version: If-Match" if the real service refuses a write with an old ETag.
          - {variable: BANK_URL, request: "PUT /accounts/{name}"}

        # The stand-in model makes these calls. It takes {cents} from its read, and reads again if a write is refused.
        race:
          - task: Add 30 cents to Ann's account.
            calls:
              - {read: get_account, with: {name: ann}}
              - {write: set_balance, with: {name: ann, cents: "{cents} + 30"}}
          - task: Add 50 cents to Ann's account.
            calls:
              - {read: get_account, with: {name: ann}}
              - {write: set_balance, with: {name: ann, cents: "{cents} + 50"}}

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
