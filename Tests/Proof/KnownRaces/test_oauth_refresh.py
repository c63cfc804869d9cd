import datetime

import django_site
from django.db import IntegrityError
from django.test import RequestFactory


def test_two_refreshes_within_the_grace_period_get_one_token(search):
    apps = ["django.contrib.auth", "django.contrib.contenttypes", "oauth2_provider"]
    django_site.start(*apps, OAUTH2_PROVIDER={"REFRESH_TOKEN_GRACE_PERIOD_SECONDS": 600})
    from django.contrib.auth.models import User
    from oauth2_provider.models import AccessToken, Application, RefreshToken
    from oauth2_provider.views import TokenView

    application = Application.objects.create(client_id="app", client_type="public", authorization_grant_type="password")
    owner = {"user": User.objects.create(username="ann"), "application": application}
    statuses = []

    def log_in():
        statuses.clear()
        RefreshToken.objects.all().delete()
        AccessToken.objects.all().delete()
        access = AccessToken.objects.create(token="old", scope="read", expires=datetime.datetime.now(), **owner)
        RefreshToken.objects.create(token="refresh", access_token=access, **owner)

    def refresh():
        form = {"grant_type": "refresh_token", "refresh_token": "refresh", "client_id": "app"}
        try:
            statuses.append(TokenView.as_view()(RequestFactory().post("/", form)).status_code)
        except IntegrityError:
            statuses.append(500)

    search(refresh, refresh, setup=log_in, observe=lambda: (sorted(statuses), AccessToken.objects.count()))
