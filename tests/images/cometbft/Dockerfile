FROM scratch
COPY root /
COPY launch /
VOLUME /net
ENTRYPOINT ["/launch"]
# The other built-in application, kvstore, halts when a validator is punished twice in one block.
CMD ["start", "--proxy_app", "noop"]
