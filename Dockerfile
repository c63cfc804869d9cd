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
        libssl-dev librabbitmq-dev python3 \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY Package.swift ./
COPY Sources Sources
COPY Benchmarks Benchmarks
COPY Examples Examples
COPY Tests Tests
RUN swift build --configuration release --product holdfast
COPY LICENSE ./
COPY chaos chaos
COPY clients/python/src clients/python/src
COPY packaging packaging
COPY scripts scripts
ARG COMMIT
RUN HOLDFAST_COMMIT="$COMMIT" scripts/install.sh .build/release/holdfast /usr/local /out

FROM swift:6.3-bookworm-slim
# redis-server is for `holdfast demo` and `holdfast cluster` inside the container; no service of it is started.
# poppler-utils and uchardet read documents. tzdata has the time zones of cron entries.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends libhiredis0.14 libcurl4 libssl3 librabbitmq4 zlib1g \
        ca-certificates libsqlite3-0 redis-server poppler-utils uchardet tzdata \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --create-home --uid 10001 holdfast \
    # A volume for tokens gets the owner of this directory.
    && install --directory --owner=holdfast --group=holdfast /home/holdfast/tokens
COPY --from=build /out/ /
USER holdfast
WORKDIR /home/holdfast
ENTRYPOINT ["holdfast"]
CMD ["--help"]
