# Build from the repository's root: docker build -f deploy/docker/Dockerfile -t troupe .
ARG NODE_IMAGE=node:26-slim

FROM ${NODE_IMAGE} AS build
WORKDIR /src
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY . .
RUN npm run build

FROM ${NODE_IMAGE}
ENV NODE_ENV=production TROUPE_DATA=/var/lib/troupe
WORKDIR /opt/troupe
COPY package.json package-lock.json LICENSE ./
RUN npm ci --omit=dev --ignore-scripts && npm cache clean --force
# Optional peer dependencies, such as @duckdb/node-api. Both Troupe and /opt/app resolve them from /opt.
ARG EXTRA_PACKAGES=""
RUN if [ -n "$EXTRA_PACKAGES" ]; then \
      npm install --prefix /opt --ignore-scripts $EXTRA_PACKAGES && npm cache clean --force; \
    fi
COPY --from=build /src/dist dist
RUN chmod +x dist/troupe.js \
 && ln -s /opt/troupe/dist/troupe.js /usr/local/bin/troupe \
 && install -d -o 1000 -g 1000 -m 0700 /var/lib/troupe

WORKDIR /opt/app
USER 1000:1000
VOLUME /var/lib/troupe
EXPOSE 7400 4001
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
  CMD ["node", "-e", "fetch('http://127.0.0.1:7400/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["troupe"]
CMD ["serve"]
