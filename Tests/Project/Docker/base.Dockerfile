# scripts/test-docker.sh uses these images in place of the official ones. They have the same Debian packages, so a
# package that our Dockerfile forgets is missing here too.
FROM scratch AS debian
COPY debian /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
# As in Debian's own image, packages start no services.
RUN printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d \
    && echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/unsafe-io

FROM debian AS swift
RUN apt-get update \
    && apt-get install --yes binutils gcc git libcurl4-openssl-dev libedit-dev libicu-dev libncurses-dev \
        libpython3-dev libsqlite3-dev libstdc++-12-dev libxml2-dev pkg-config tzdata uuid-dev \
    && apt-get clean && rm -r /var/lib/apt/lists/*
ENV PATH=$PATH:/swift/bin

FROM debian AS slim
RUN apt-get update && apt-get install --yes libcurl4 libxml2 tzdata && apt-get clean && rm -r /var/lib/apt/lists/*
COPY runtime /swift/lib/swift/linux

FROM debian AS redis
RUN apt-get update && apt-get install --yes --no-install-recommends redis-server \
    && ln --symbolic /usr/bin/env /usr/local/bin/docker-entrypoint.sh
WORKDIR /data

FROM scratch AS micromamba
COPY micromamba /bin/
