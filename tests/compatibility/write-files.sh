#!/usr/bin/env bash
# Writes the stored files of a release: `write-files.sh KLAMM releases/COMMIT/files.tar.gz`.
# Before a release, add whatever it stores in a new form.
set -euo pipefail
KLAMM=$(realpath "$1") archive=$(realpath "$2") tests=$(dirname "$(realpath "$0")")
export KLAMM
cd "$(mktemp -d)"
cp -R "$tests/inputs/." .
mkdir files

# Runs the script on stdin next to a cluster with the given options.
with_cluster() { "$KLAMM" run --http 0 --config offsets.topic.num.partitions=1 \
  --config transaction.state.log.num.partitions=1 "$@" -- bash -euc "$(cat)"; }

with_cluster --racks a,b,c --schemas schemas --data-dir files/data --topic payments:1:3 --topic orders:1:3 <<'END'
"$KLAMM" step 'alter-config payments retention.ms=-1; alter-config orders retention.ms=-1
  producer p transactional-id=x; transaction p init
  transaction p begin; produce p undone to=payments-0; transaction p abort
  transaction p begin; produce p kept to=payments-0; transaction p commit
  consumer c group=billing; commit c payments-0 offset=3; settle'
END
with_cluster --import files/data --data-dir files/imported <<<'"$KLAMM" step settle'

with_cluster --topic orders:1:3 --record files/run.rec --trace-file files/run.trace <<'END'
"$KLAMM" step 'lose-ack orders'
echo book | "$KLAMM" produce orders --acks 1
"$KLAMM" step 'fail-over orders-0'
END
"$KLAMM" view files/run.rec --output full.html --test-name order_is_written_once \
  --test-failure 'the order was written twice' --test-command pytest --test-command test_orders.py
# The web UI is large, and no release reads it.
perl -0777 -ne 'print "<!doctype html>\n"; print "$&\n" while m{<script type="[^"]*" id="(start|part-[^"]*)">.*?</script>}gs' \
  full.html >files/report.html

with_cluster --topic orders:1:3 --record files/fetch.rec <<'END'
"$KLAMM" step 'fault Fetch first=4 error=NOT_LEADER_OR_FOLLOWER as=errors; fault Fetch skip=8 first=2 delay=100ms
  producer p; produce p a b c to=orders-0; expect-eventually { fired errors times=4; }; settle'
"$KLAMM" consume orders --exit
END

with_cluster --topic prices:1:3 --record files/compact.rec <<'END'
"$KLAMM" step 'alter-config prices cleanup.policy=compact; producer p; produce p a b key=k to=prices-0; settle'
# The first one has no effect, because the records are in the active segment.
"$KLAMM" step 'compact prices-0; roll prices-0; compact prices-0'
END

sasl() {
  printf 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=%s\n' "$2" >"$1.properties"
  echo "sasl.jaas.config=org.apache.kafka.common.security.$3 required $4;" >>"$1.properties"
}
sasl plain PLAIN plain.PlainLoginModule 'username="alice" password="example"'
sasl scram256 SCRAM-SHA-256 scram.ScramLoginModule 'username="alice" password="example"'
sasl scram512 SCRAM-SHA-512 scram.ScramLoginModule 'username="alice" password="example"'
sasl outdated SCRAM-SHA-256 scram.ScramLoginModule 'username="alice" password="outdated"'
sasl oauth OAUTHBEARER oauthbearer.OAuthBearerLoginModule 'unsecuredLoginStringClaim_sub="bob"'
with_cluster --topic orders:1:3 --user alice:example --config delegation.token.secret.key=example \
  --config sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER --record files/secured.rec <<'END'
for client in plain scram256 scram512 oauth; do
  echo "$client" | "$KLAMM" produce orders --command-config "$client.properties"
done
! "$KLAMM" topics --command-config outdated.properties
END

mkdir files/reduced
for recording in files/run.rec "$tests"/../../crates/klamm-cli/tests/recordings/*.rec; do
  scenario=files/reduced/$(basename "$recording" .rec).kdl
  "$KLAMM" scenario from "$recording" >"$scenario" || rm "$scenario"
done

plan=$PWD/files/plan.sim
(cd "$tests" && cargo xtask sim --seeds 0..200 --legacy-behavior truncate_to_hw --threads 1 --output "$plan") || test $? = 1

{ "$KLAMM" explore --brokers 1 --topic orders --faults lose-response --as-configured -- sh produce.sh || test $? = 1; } |
  sed -n 's/REASON/accepted/; s/^ *Baseline: *//p' >files/baseline.txt
# This is the form of a scenario's entry. Exploring a service takes minutes.
echo 'stuck scenario@REJECTED:once # accepted' >>files/baseline.txt

with_cluster --topic orders:1:3 <<'END' | grep -oE '[a-z-]+@[^"]+' >"$(dirname "$archive")/tokens.txt"
curl -fsS -X POST "$KLAMM_HTTP_URL/v1/exploration" -d '{}' >/dev/null
"$KLAMM" step 'producer shop; produce shop a to=orders-0; consumer billing group=billing reset=earliest
  subscribe billing orders; poll billing at-least=1 within=60s; commit billing
  producer relay transactional-id=x; transaction relay init; transaction relay begin; produce relay b to=orders-0
  send-offset relay orders-0 group=billing offset=1 as=billing; transaction relay commit' >/dev/null
"$KLAMM" consume orders --exit >/dev/null
curl -fsS "$KLAMM_HTTP_URL/v1/exploration?faults=all"
END

tar --owner=0 --group=0 -cSzf "$archive" -C files .
