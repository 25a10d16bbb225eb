#!/bin/sh
# The package repository of a disposable host, which has this file as /packages. Its packages install nothing below /usr.
set -eu
[ "$0" = /packages ]
repository=/srv/repository

# build NAME VERSION [CONTROL_LINE]
build() {
  root=$(mktemp -d)
  chmod 755 "$root"
  mkdir "$root/DEBIAN" "$root/etc"
  printf '%s\n' "Package: $1" "Version: $2" "Architecture: ${architecture:-all}" 'Maintainer: Test <test@example.com>' 'Description: test' \
    ${3:+"$3"} >"$root/DEBIAN/control"
  echo "version $2" >"$root/etc/$1.conf"
  echo "/etc/$1.conf" >"$root/DEBIAN/conffiles"
  printf '#!/bin/sh\n[ ! -e /srv/postinst ] || . /srv/postinst\n' >"$root/DEBIAN/postinst"
  chmod 755 "$root/DEBIAN/postinst"
  file=$(echo "$1_$2" | tr : _)
  dpkg-deb -Znone -b "$root" "$file.deb" >/dev/null
  {
    cat "$root/DEBIAN/control"
    printf 'Filename: ./%s.deb\nSize: %s\nSHA256: %s\n\n' "$file" "$(stat -c %s "$file.deb")" "$(sha256sum "$file.deb" | cut -d' ' -f1)"
  } >"$file.entry"
  rm -r "$root"
}

# Publishes all packages but those whose NAME_VERSION is given.
publish() {
  for entry in *.entry; do
    case " $* " in *" ${entry%.entry} "*) ;; *) cat "$entry" ;; esac
  done >Packages
  rm -f /var/lib/apt/lists/*Packages* /var/cache/apt/*.bin
  apt-get -qq update
}

mkdir -p $repository
cd $repository
case $1 in
  build)
    build base 1
    build libthumb 1.1
    build libthumb 1.10
    build thumbs 1.0 'Depends: libthumb'
    build thumbs 1:2.0~rc1 'Depends: libthumb, codec++'
    build rival 1 'Conflicts: thumbs'
    build dropbear 1 'Depends: libthumb'
    architecture=$(dpkg --print-architecture) build codec++ 1
    architecture=s390x build foreign 1
    mkdir -p /etc/apt/apt.conf.d /etc/apt/preferences.d /etc/apt/sources.list.d /var/lib/apt/lists/partial /var/cache/apt/archives/partial \
      /var/log/apt /var/lib/dpkg /etc/alternatives
    [ -e /etc/alternatives/awk ] || ln -s /usr/bin/mawk /etc/alternatives/awk
    touch /var/lib/dpkg/status
    echo "deb [trusted=yes] file:$repository ./" >/etc/apt/sources.list
    echo 'APT::Sandbox::User "root";' >/etc/apt/apt.conf.d/sandbox
    dpkg --add-architecture s390x
    dpkg -i base_1.deb
    ;;
  reset)
    rm -f /srv/postinst /srv/gate /srv/hooked /srv/invoked /srv/bin/apt /etc/apt/apt.conf.d/test /var/lib/apt/extended_states
    dpkg --purge --force-hold thumbs rival dropbear libthumb codec++ foreign:s390x 2>/dev/null
    publish libthumb_1.10
    ;;
  publish) publish "$@" ;;
  race)
    # Changes the repository just before the real apt starts, and records which of the host's own hooks run.
    mkdir -p /srv/bin
    printf '%s\n' '#!/bin/sh' 'case $* in -s*) ;; *) /packages publish ;; esac' 'exec /usr/bin/apt "$@"' >/srv/bin/apt
    chmod 755 /srv/bin/apt
    echo 'APT::Install::Pre-Invoke { "touch /srv/invoked"; }; DPkg::Pre-Install-Pkgs { "touch /srv/hooked"; };' >/etc/apt/apt.conf.d/test
    ;;
  state)
    dpkg-query -W -f '${db:Status-Abbrev}${Package}=${Version}\n' | sed '/^.[cn]/d; /^ii base=/d; s/^ii //'
    apt-mark showauto | sed 's/^/auto:/'
    ;;
esac
