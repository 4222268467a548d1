# An image with Assay installed in /usr/local. docs/how-to/install.md explains the flags.
#
#   docker build --tag assay .
#   docker run --rm --init --user "$(id -u):$(id -g)" --volume "$PWD:/data" \
#     --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined \
#     --device /dev/fuse --device /dev/net/tun assay assay run
#
# ci/packaging/test/dockerfile_test.sh executes these steps without Docker, and supports only the instructions used here.
ARG BASE=debian:13
FROM $BASE

# Arguments of ci/setup, e.g. "--no-master etcd" or "peers gallery".
ARG SETUP=etcd

# The packages have their own layer, so that changing the programs' source does not install them again.
COPY ci /usr/src/assay/ci
RUN /usr/src/assay/ci/setup $SETUP toolchain && apt-get clean && rm -rf /var/lib/apt/lists/*

# Debian's GCC and CMake are too old. The newer ones are removed after the build.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY . /usr/src/assay
RUN cd /usr/src/assay && \
    MAMBA_ROOT_PREFIX=/tmp/toolchain/cache ci/install-toolchain /tmp/toolchain && export PATH=/tmp/toolchain/bin:$PATH && \
    ASSAY_WERROR=OFF ci/build release programs && \
    cmake --install build/release --prefix /usr/local && \
    rm -rf build /tmp/toolchain

# Runs are stored in ./store.
WORKDIR /data
CMD ["assay", "run"]
