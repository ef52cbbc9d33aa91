#!/bin/sh
# Stops the services on removal (deb: remove, rpm: 0), but not on upgrade. Data and users remain.
set -e
case $1 in
remove | 0)
	if [ -d /run/systemd/system ]; then systemctl disable --now assize-server.service assize-agent.service; fi
	if [ -e /etc/apparmor.d/assize ]; then
		apparmor_parser -R /etc/apparmor.d/assize 2>/dev/null || true # it may not be loaded
		rm /etc/apparmor.d/assize
	fi
	;;
esac
