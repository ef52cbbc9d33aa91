#!/bin/sh
# Starts and restarts nothing: a new server migrates its database, which calls for a backup first.
set -e
if command -v systemd-sysusers >/dev/null; then systemd-sysusers assize.conf; fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

# AppArmor 3 cannot parse the profile and does not need it, so it is not packaged in /etc.
if [ -e /etc/apparmor.d/abi/4.0 ]; then
	install -m 644 /usr/share/assize/apparmor/assize /etc/apparmor.d/assize
	if aa-enabled --quiet 2>/dev/null; then
		apparmor_parser -r /etc/apparmor.d/assize || echo "assize: cannot load the AppArmor profile; run assize doctor" >&2
	fi
fi
