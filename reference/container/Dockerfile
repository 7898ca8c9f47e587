# turncoat with Docker's client, ssh and kubectl, for amd64 and arm64. reference/manual/install.md says how to build and run it.
# Debian 12 would not do: current engines refuse its Docker client.
FROM debian:13-slim AS base

# The compiler always runs natively. For another architecture, it gets that architecture's libraries, without their man
# pages, which may collide with the native ones.
FROM --platform=$BUILDPLATFORM debian:13-slim AS build
WORKDIR /source
COPY tests/lib/install tests/lib/
# Debian has no GCC 16, and has CMake 4.4 only among its backports.
RUN bash tests/lib/install build clang && \
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: trixie' | head -n 1) && \
    echo "deb $mirror trixie-backports main" >/etc/apt/sources.list.d/backports.list && \
    apt-get update && \
    apt-get install -y --no-install-recommends -t trixie-backports cmake && \
    apt-get install -y --no-install-recommends ca-certificates cargo libstd-rust-dev
ARG TARGETARCH
RUN if [ "$TARGETARCH" != "$(dpkg --print-architecture)" ]; then \
      dpkg --add-architecture "$TARGETARCH" && \
      apt-get update && \
      apt-get install -y --no-install-recommends -o 'Dpkg::Options::=--path-exclude=/usr/share/man/*' \
        "crossbuild-essential-$TARGETARCH" "pkgconf:$TARGETARCH" $(apt-mark showmanual | sed -n "s/-dev\$/-dev:$TARGETARCH/p"); \
    fi
RUN bash tests/lib/install relays
COPY . .
RUN target=$(dpkg-architecture -a "$TARGETARCH" -q DEB_HOST_GNU_TYPE) && \
    CC=clang-22 LDFLAGS=-fuse-ld=lld PKG_CONFIG=$target-pkg-config \
    cmake -B /build -G Ninja -DCMAKE_BUILD_TYPE=Release -DTC_LTO=ON -DCMAKE_C_COMPILER_TARGET="$target" \
      -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR="${target%%-*}" -DCMAKE_INSTALL_PREFIX=/usr && \
    cmake --build /build && \
    DESTDIR=/installed cmake --install /build --strip

FROM base
RUN --mount=source=tests/lib/install,target=/install \
    bash /install run && \
    apt-get install -y --no-install-recommends ca-certificates docker-buildx docker-cli kubectl openssh-client tini && \
    rm -r /var/lib/apt/lists/* && \
    mkdir -m 1777 /cache
COPY --from=build /installed /
COPY --chmod=755 reference/container/entrypoint /usr/libexec/turncoat-entrypoint
ENV LANG=C.UTF-8
# The replicas' changes are the upper layer of an overlay, which cannot lie on the container's own overlay.
VOLUME /tmp
WORKDIR /project
ENTRYPOINT ["tini", "-g", "--", "/usr/libexec/turncoat-entrypoint"]
