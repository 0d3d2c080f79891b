# A scratch image that contains only klamm. See README.md for how to build and run it.
FROM scratch
COPY klamm /klamm
USER 65534:65534
ENV KLAMM_IN_MEMORY=true
EXPOSE 9092-9094
ENTRYPOINT ["/klamm"]
CMD ["serve", "--host", "0.0.0.0"]
