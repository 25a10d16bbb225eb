#!/bin/bash
# release NAME:TAG VERSION [unhealthy|crashing]: publishes a web server that answers with its version on $PORT. The host's own tags stay.
set -eu
image=127.0.0.1:5000/$1
root=$(mktemp -d)
mkdir "$root"/{bin,www,etc,tmp}
cp /opt/busybox "$root/bin/"
for program in sh httpd sleep test; do ln -s busybox "$root/bin/$program"; done
echo "$2" >"$root/www/index.html"
earlier=$(docker images -q "$image")
# shellcheck disable=SC2016
echo 'trap "exit 0" TERM; /bin/httpd -f -p "127.0.0.1:${PORT:-0}" -h /www & wait $!' >"$root/serve"
[ "${3:-}" != crashing ] || echo 'exit 3' >"$root/serve"
[ -n "${3:-}" ] || touch "$root/healthy"
tar -C "$root" -c . | docker import -c 'CMD ["sh", "/serve"]' - "$image"
docker push -q "$image"
docker rmi "$image"
[ -z "$earlier" ] || docker tag "$earlier" "$image"
rm -r "$root"
