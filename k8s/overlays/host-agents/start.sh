#!/bin/sh
# Starts hsflowd in the foreground, with a pcap section for each NIC of the node. A selection by speed would miss virtio
# and ENA, which report none, or else include the loopback and tunnel interfaces.
set -eu

for device in /sys/class/net/*/device; do
    if [ -e "$device" ]; then echo "  pcap { dev = $(basename "${device%/device}") }"; fi
done >/tmp/pcap.conf
sed '/^sflow *{/r /tmp/pcap.conf' /etc/weir/hsflowd.conf >/tmp/hsflowd.conf
exec /usr/sbin/hsflowd -d -f /tmp/hsflowd.conf
