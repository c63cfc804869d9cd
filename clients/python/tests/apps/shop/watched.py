"""Django's settings for an application with Sentry, whose events go to the ledger, and with django-rq's handlers."""

import json

import sentry_sdk
from sentry_sdk.integrations.rq import RqIntegration
from support import Ledger

SECRET_KEY = "for tests"
RQ_EXCEPTION_HANDLERS = ["shop.errors.removed", "shop.errors.note"]


class Transport(sentry_sdk.transport.Transport):
    """Holds events back until it is flushed, as the real one may."""

    def __init__(self, options):
        super().__init__(options)
        self.events = []

    def capture_envelope(self, envelope):
        self.events += filter(None, [envelope.get_event()])

    def flush(self, timeout, callback=None):
        while self.events:
            Ledger().add(f"event {json.dumps(self.events.pop(0))}")


def serve_customer(name):
    sentry_sdk.set_tag("customer", name)


sentry_sdk.init(
    dsn="http://key@127.0.0.1/1", transport=Transport, integrations=[RqIntegration()], auto_enabling_integrations=False
)
