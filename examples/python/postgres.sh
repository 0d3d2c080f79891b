#!/bin/sh
# Runs PostgreSQL on the given port, with the outbox table and its data under KLAMM_RUN_DIR.
set -eu
PATH=$PATH:$(pg_config --bindir)
data=$KLAMM_RUN_DIR/db
as_owner=
if [ "$(id -u)" = 0 ]; then
    # PostgreSQL refuses to run as root. The capability lets another user enter root's KLAMM_RUN_DIR.
    as_owner="setpriv --reuid=nobody --inh-caps=+dac_override --ambient-caps=+dac_override"
fi
if [ ! -d "$data" ]; then
    $as_owner initdb --no-sync --username=shop --no-locale "$data"
    echo "CREATE TABLE outbox (id serial, body bytea)" | $as_owner postgres --single -F -D "$data" postgres
fi
exec $as_owner postgres -F -D "$data" -p "$1" -k ""
