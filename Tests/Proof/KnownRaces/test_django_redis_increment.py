import os

from django.conf import settings


def test_an_increment_does_not_revive_a_deleted_counter(search):
    settings.configure()
    from django_redis.cache import RedisCache

    cache = RedisCache(os.environ["REDIS_URL"], {})
    search(
        lambda: cache.incr("hits"),
        lambda: cache.delete("hits"),
        setup=lambda: cache.set("hits", 7),
        observe=lambda: [cache.get("hits")],
    )
