FROM scratch AS node
ARG GREETING=none
COPY root /
WORKDIR /srv/turncoat-test
COPY app .
COPY settings ./
ENV GREETING="$GREETING you" \
    ID=none
USER node
ENTRYPOINT ["/bin/bash", "node"]
CMD ["serve"]

FROM node
CMD ["fail"]
