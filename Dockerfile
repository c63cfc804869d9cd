# syntax=docker/dockerfile:1
# docker build --tag holdfast . && docker run --rm holdfast demo --seconds 20 --seed 1
# With --build-arg COMMIT="$(git rev-parse HEAD)" `holdfast --version` names the commit.

# The wheel, the .tar.gz and the .deb, without Swift on your machine: docker build --target packages --output dist .
FROM swift:6.3-bookworm AS packaging
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
WORKDIR /src
COPY . .
ARG COMMIT
RUN apt-get update && apt-get install --yes --no-install-recommends make && HOLDFAST_COMMIT="$COMMIT" make package

FROM scratch AS packages
COPY --from=packaging /src/dist/ /

FROM swift:6.3-bookworm AS build
RUN apt-get update \
    && apt-get install --yes --no-install-recommends libhiredis-dev libcurl4-openssl-dev zlib1g-dev libsqlite3-dev \
        libssl-dev librabbitmq-dev libexpat1-dev libminizip-dev libuchardet-dev python3 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
# SwiftPM needs the folder of every target, also of those that it does not build.
COPY Package.swift ./
COPY Sources Sources
COPY Benchmarks Benchmarks
COPY Examples Examples
COPY Tests Tests
COPY chaos chaos
RUN swift build --configuration release --product holdfast
COPY LICENSE ./
COPY clients/python/src clients/python/src
COPY packaging packaging
COPY scripts scripts
ARG COMMIT
RUN HOLDFAST_COMMIT="$COMMIT" scripts/install.sh .build/release/holdfast /usr/local /out

FROM swift:6.3-bookworm-slim AS program
# redis-server is for `holdfast demo` and `holdfast cluster` inside the container; no service of it is started.
# poppler-utils reads PDF files. tzdata has the time zones of cron entries. libpq5 is for the archive.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends libhiredis0.14 libcurl4 libssl3 librabbitmq4 zlib1g \
        libexpat1 libminizip1 libuchardet0 ca-certificates libsqlite3-0 libpq5 redis-server poppler-utils tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --create-home --uid 10001 holdfast \
    # A volume for tokens gets the owner of this directory.
    && install --directory --owner=holdfast --group=holdfast /home/holdfast/tokens
COPY --from=build /out/ /
USER holdfast
WORKDIR /home/holdfast
ENTRYPOINT ["holdfast"]
CMD ["--help"]

# The chat example, and a pattern for your own Python application: docker build --target chat --tag holdfast-chat .
FROM program AS chat
USER root
RUN apt-get update && apt-get install --yes --no-install-recommends python3-venv && rm -rf /var/lib/apt/lists/* \
    && install --directory --owner=holdfast --group=holdfast /home/holdfast/bank
COPY clients/python /src/clients/python
COPY Examples/chat /opt/chat
RUN python3 -m venv /opt/venv \
    && /opt/venv/bin/pip install --no-cache-dir /src/clients/python --requirement /opt/chat/requirements.txt
USER holdfast
ENV HOLDFAST_EMBEDDED=off CHAT_LEDGER=/home/holdfast/bank/bank.db CHAT_DASHBOARD=http://127.0.0.1:7700
ENTRYPOINT ["/opt/venv/bin/python", "/opt/chat/server.py"]
CMD ["--host", "0.0.0.0"]

# The last stage is the default one.
FROM program
