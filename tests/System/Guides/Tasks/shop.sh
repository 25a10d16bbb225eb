# shellcheck shell=sh
# Runs as root on a disposable host with systemd and nginx. Installs the shop of the task guides, behind a proxy that uses the wrong port.
set -eu
mkdir -p /srv/shop/1.4 /srv/shop/1.6 /etc/nginx/conf.d /etc/default /etc/cron.d /var/backups
for version in 1.4 1.6; do echo "$version" >"/srv/shop/$version/version"; done
echo ok >/srv/shop/1.4/health
ln -sfn /srv/shop/1.4 /srv/shop/current
echo PORT=8000 >/etc/default/shop
cat >/etc/cron.d/shop <<'FILE'
30 2 * * * root tar -czf /var/backups/shop-$(date +\%F).tar.gz -C /srv shop >/dev/null
FILE
cat >/etc/systemd/system/shop.service <<'FILE'
[Unit]
StartLimitIntervalSec=0
[Service]
EnvironmentFile=/etc/default/shop
WorkingDirectory=/srv/shop/current
ExecStart=/usr/bin/python3 -m http.server --bind 127.0.0.1 ${PORT}
ExecStartPost=/bin/sh -c 'until curl -s 127.0.0.1:${PORT}/version; do sleep 0.1; done'
FILE
cat >/etc/nginx/nginx.conf <<'FILE'
user nobody nogroup;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {}
http { include /etc/nginx/conf.d/*.conf; }
FILE
cat >/etc/nginx/conf.d/shop.conf <<'FILE'
server {
    listen 80;
    client_max_body_size 1m;
    location / {
        proxy_pass http://127.0.0.1:8001;
        proxy_read_timeout 30s;
    }
}
FILE
# A reload waits for the old worker, which could otherwise answer the next request.
mkdir -p /etc/systemd/system/nginx.service.d
cat >/etc/systemd/system/nginx.service.d/reload.conf <<'FILE'
[Service]
ExecReload=
ExecReload=/bin/sh -ec 'old=$$(pgrep -nx nginx); /usr/sbin/nginx -s reload; tail --pid=$$old -s 0.1 -f /dev/null'
FILE
systemctl daemon-reload
systemctl restart shop nginx
