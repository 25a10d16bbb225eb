# Four images from one source (docs/guides/install.md):
#   v=$(deploy/packages/version)
#   docker build -f deploy/Dockerfile --build-arg VERSION=$v --target silo   -t cavra-silo:$v .      silo: no console, sign-in, MCP or step execution
#   docker build -f deploy/Dockerfile --build-arg VERSION=$v --target host   -t cavra-host:$v .      API host; CAVRA_CLUSTER__ROLE selects any other role
#   docker build -f deploy/Dockerfile --build-arg VERSION=$v --target worker -t cavra-worker:$v .
#   docker build -f deploy/Dockerfile --build-arg VERSION=$v --target engine -t cavra-engine:$v .    host with CAVRA_CLUSTER__ROLE=worker
# The base images are pinned by version here; a build of yours gives them by digest (--build-arg SDK=...@sha256:...).
ARG SDK=mcr.microsoft.com/dotnet/sdk:10.0.401-noble
ARG RUNTIME=mcr.microsoft.com/dotnet/aspnet:10.0.12-noble
ARG NODE=docker.io/library/node:22.20.0-slim
ARG KUBECTL=registry.k8s.io/kubectl:v1.36.4
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2.3.2

FROM ${KUBECTL} AS kubectl

# Helm publishes no image, and Ubuntu has no package. The tests use the same build.
FROM ${MICROMAMBA} AS helm
RUN micromamba create -y -q -p /var/tmp/helm --override-channels -c conda-forge kubernetes-helm=4.2.0

FROM ${NODE} AS console
WORKDIR /source
COPY src/Console/package.json src/Console/package-lock.json ./
RUN npm ci --omit=dev --no-audit --no-fund
COPY src/Console .
RUN npm run build -- --outDir /published/console --emptyOutDir

FROM ${NODE} AS manual
WORKDIR /source
COPY CHANGELOG.md CONTRIBUTING.md SECURITY.md ./
COPY deploy/manual deploy/manual
COPY deploy/proxy deploy/proxy
COPY docs docs
COPY runbooks runbooks
RUN deploy/manual/build /published/manual

FROM ${SDK} AS build
WORKDIR /source
COPY global.json Directory.Build.props Directory.Build.targets Directory.Packages.props .editorconfig ./
COPY src src
COPY policies policies
# Compiled ahead: a host that is started again is there in half of the time.
ARG PUBLISH="-c Release --use-current-runtime --no-self-contained -p:PublishReadyToRun=true -p:RunAnalyzers=false"
RUN dotnet publish src/ApiHost/ApiHost.csproj ${PUBLISH} -o /published/host \
 && dotnet publish src/Silo/Silo.csproj ${PUBLISH} -o /published/silo \
 && dotnet publish src/WorkerAgent/WorkerAgent.csproj ${PUBLISH} -o /published/worker
ARG VERSION=
RUN echo "${VERSION}" | tee /published/host/version /published/silo/version >/published/worker/version

FROM ${RUNTIME} AS base
ENV DOTNET_EnableDiagnostics=0 \
    CAVRA_DATA=/var/lib/cavra
# A number, so that Kubernetes can see that it is not root.
RUN groupadd --gid 10001 cavra && useradd --uid 10001 --gid 10001 --no-create-home --shell /usr/sbin/nologin cavra \
 && install -d -o 10001 -g 10001 -m 0711 /var/lib/cavra
WORKDIR /opt/cavra
VOLUME /var/lib/cavra

FROM base AS server
# Silos fetch runbook sources from Git repositories, and verify their signatures.
RUN apt-get update \
 && apt-get install -y --no-install-recommends git gpg openssh-client \
 && rm -rf /var/lib/apt/lists/*

FROM server AS silo
COPY --from=build /published/silo .
ENV CAVRA_API_ADDRESS=0.0.0.0
USER 10001:10001
EXPOSE 8080 11111 30000
ENTRYPOINT ["dotnet", "Cavra.Actors.Silo.dll"]

FROM server AS host
COPY --from=build /published/host .
COPY --from=console /published/console console
COPY --from=manual /published/manual/dist docs
ENV CAVRA_API_ADDRESS=0.0.0.0 \
    CAVRA_AGENT_ADDRESS=0.0.0.0
USER 10001:10001
EXPOSE 8080 8443 11111 30000
ENTRYPOINT ["dotnet", "Cavra.Actors.ApiHost.dll"]

FROM base AS sandbox
# The sandbox, and the programs that steps need for hosts, playbooks, PostgreSQL and Kubernetes.
RUN apt-get update \
 && apt-get install -y --no-install-recommends ansible-core bubblewrap git jq libseccomp2 openssh-client openssl postgresql-client rsync \
 && rm -rf /var/lib/apt/lists/*
COPY --from=kubectl /bin/kubectl /usr/local/bin/kubectl
COPY --from=helm /var/tmp/helm/bin/helm /usr/local/bin/helm

FROM sandbox AS engine
COPY --from=build /published/host .
ENV CAVRA_API_ADDRESS=0.0.0.0 \
    CAVRA_CLUSTER__ROLE=worker
USER 10001:10001
EXPOSE 8080
ENTRYPOINT ["dotnet", "Cavra.Actors.ApiHost.dll"]

FROM sandbox AS worker
COPY --from=build /published/worker .
USER 10001:10001
ENTRYPOINT ["dotnet", "Cavra.Actors.WorkerAgent.dll"]
