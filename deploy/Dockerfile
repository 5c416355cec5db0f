# The image of `sluice install`; from the root of the repository:
#   docker build -t sluice:0.12.0 -f deploy/Dockerfile .
FROM rust:1.95.0-slim-bookworm AS build
WORKDIR /sluice
COPY . .
RUN cargo build --release --locked --bin sluice

# glibc and nothing to log in to; its user 65532 is the one of the Deployment.
FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /sluice/target/release/sluice /sluice
COPY LICENSE /LICENSE
ENTRYPOINT ["/sluice"]
