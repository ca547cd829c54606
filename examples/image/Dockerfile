# This image has no base, so its build needs no network.
FROM scratch
COPY index.html /site/
