#!/usr/bin/env bash
# Makes the key and trust stores of this folder with openssl and keytool. The password is "secret".
set -euo pipefail
cd "$(dirname "$0")"
rm -f ./*.pem ./*.p12 ./*.jks
days=36500
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

new_key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1" 2>/dev/null; }
new_key "$work/ca.key"
openssl req -x509 -new -key "$work/ca.key" -subj '/O=Example Org/CN=Example CA' -days $days -out ca.pem
new_key "$work/server.key"
openssl req -new -key "$work/server.key" -subj '/O=Example Org/CN=server' -out "$work/server.csr"
openssl x509 -req -in "$work/server.csr" -CA ca.pem -CAkey "$work/ca.key" -CAcreateserial -CAserial "$work/serial" -days $days \
  -extfile <(echo 'subjectAltName=DNS:localhost,IP:127.0.0.1') -out "$work/server.crt" 2>/dev/null

# Key stores.
cat "$work/server.key" "$work/server.crt" ca.pem > server.pem
openssl pkcs8 -topk8 -in "$work/server.key" -passout pass:secret -out "$work/encrypted.key"
cat "$work/server.crt" ca.pem "$work/encrypted.key" > server-encrypted.pem
openssl pkcs12 -export -inkey "$work/server.key" -in "$work/server.crt" -certfile ca.pem -name server -passout pass:secret -out server.p12
store() { keytool -noprompt -storepass secret -J-Duser.language=en "$@" 2>/dev/null; }
store -importkeystore -srckeystore server.p12 -srcstorepass secret -destkeystore server.jks -deststoretype JKS -deststorepass secret
store -J-Dkeystore.pkcs12.legacy -importkeystore -srckeystore server.p12 -srcstorepass secret -destkeystore server-legacy.p12 -deststorepass secret
# An RSA key among entries of other kinds.
store -genseckey -alias aes -keyalg AES -keysize 128 -keystore mixed.p12
store -importcert -alias ca -file ca.pem -keystore mixed.p12
store -genkeypair -alias rsa -keyalg RSA -sigalg RSASSA-PSS -dname CN=rsa -validity $days -keystore mixed.p12

# Trust stores.
store -importcert -alias ca -file ca.pem -keystore trust.jks -storetype JKS
store -importcert -alias ca -file ca.pem -keystore trust.p12 -storetype PKCS12
store -J-Dkeystore.pkcs12.legacy -importcert -alias ca -file ca.pem -keystore trust-legacy.p12 -storetype PKCS12
openssl pkcs12 -export -nokeys -in ca.pem -passout pass:secret -out trust-unmarked.p12
