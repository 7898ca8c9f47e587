FROM scratch
COPY root /
COPY launch /
VOLUME /net
ENTRYPOINT ["/launch"]
# The other built-in application, kvstore, changes the voting powers for each piece of evidence.
CMD ["start", "--proxy_app", "noop"]
