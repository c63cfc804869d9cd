import os
from urllib.parse import urlsplit

import django
from django.conf import settings
from django.core.management import call_command


def start(*apps, **more):
    """Sets Django up on the test's PostgreSQL, with the tables of these apps."""
    url = urlsplit(os.environ["DATABASE_URL"])
    database = {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": url.path[1:],
        "USER": url.username,
        "PASSWORD": url.password,
        "HOST": url.hostname,
        "PORT": url.port,
        "CONN_MAX_AGE": None,
    }
    settings.configure(DATABASES={"default": database}, INSTALLED_APPS=apps, SECRET_KEY="test", **more)
    django.setup()
    call_command("migrate", verbosity=0)
