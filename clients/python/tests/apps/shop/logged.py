"""An application whose reports come from the logger of RQ's worker."""

import logging

from support import Ledger


class Handler(logging.Handler):
    def emit(self, record):
        Ledger().add(f"logged {record.job_id} {record.func} {record.queue}")


logging.getLogger("rq.worker").addHandler(Handler(logging.ERROR))
