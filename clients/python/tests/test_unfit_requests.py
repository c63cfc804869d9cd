import pytest
from support import PATIENCE, worker

import holdfast_agents as hf


def test_later_code_refuses_a_request_whose_data_did_not_fit(client, name):
    def account(kind):
        def code(run):
            event = run.next_event("deposit", returns=kind)
            run.reply(event, event.data)

        return hf.Workflow(code, name=name)

    with worker(old := account(int)), pytest.raises(hf.RequestRefused):
        (handle := old.start()).request("deposit", "five", timeout=PATIENCE)
    with worker(account(str)):
        assert handle.request("deposit", "six", timeout=PATIENCE) == "six"
