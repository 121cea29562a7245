// @ts-check
// The commands that make each platform send sFlow to a collector. They follow deploy/docs/switch-configuration.md.

const untried = 'These commands follow the vendor’s documentation and were not tried on a device.';

/**
 * @param {string} address
 * @param {number} port
 * @returns {Record<string, {lines: string[], note: string}>} by platform
 */
export function switchCommands(address, port) {
  /** @param {string} prefix */
  const otherPort = (prefix) => port === 6343 ? '' : `${prefix}${port}`;
  return {
    'Arista EOS': {
      lines: [
        'sflow sample 16384',
        'sflow polling-interval 20',
        `sflow destination ${address}${otherPort(' ')}`,
        'sflow source-interface Loopback0',
        'sflow run',
      ],
      note: `Verify with "show sflow". ${untried}`,
    },
    'Cisco Nexus': {
      lines: [
        'feature sflow',
        'sflow agent-ip SWITCH_ADDRESS',
        `sflow collector-ip ${address} vrf management`,
        otherPort('sflow collector-port '),
        'sflow sampling-rate 10000',
        'sflow counter-poll-interval 20',
        'sflow data-source interface ethernet 1/1-48',
      ].filter(Boolean),
      note: `Replace SWITCH_ADDRESS with a unique address of the switch, and list every interface. ${untried}`,
    },
    'Juniper Junos': {
      lines: [
        'agent-id SWITCH_ADDRESS',
        `collector ${address} udp-port ${port}`,
        'polling-interval 20',
        'sample-rate ingress 10000',
        'interfaces xe-0/0/0',
      ]
        .map((line) => `set protocols sflow ${line}`),
      note:
        `Replace SWITCH_ADDRESS with a unique address of the switch, and repeat the last line for each interface. ${untried}`,
    },
    'SONiC': {
      lines: [
        'feature state sflow enabled',
        'sflow agent-id add Loopback0',
        `sflow collector add weir ${address}${otherPort(' --port ')}`,
        'sflow polling-interval 20',
        'sflow enable',
        'save -y',
      ].map((line) => `sudo config ${line}`),
      note: `Add --vrf mgmt to the collector to export through the management VRF. ${untried}`,
    },
    'Cumulus Linux': {
      lines: [
        ...['agent interface eth0', `collector ${address}${otherPort(' port ')}`, 'poll-interval 20', 'state enabled']
          .map((line) => `nv set system sflow ${line}`),
        'nv config apply',
      ],
      note: `For release 5.11 and later. ${untried}`,
    },
    'Open vSwitch': {
      lines: [
        `ovs-vsctl -- --id=@s create sflow agent=eth0 target='"${
          address.includes(':') ? `[${address}]` : address
        }:${port}"' sampling=1000 polling=20 header=128 -- set bridge br0 sflow=@s`,
      ],
      note: 'The address of eth0 becomes the agent address. Verify with "ovs-vsctl list sflow".',
    },
    'Linux host': {
      lines: [
        'sudo tee /etc/hsflowd.conf <<END',
        'sflow {',
        '  polling = 20',
        `  collector { ip = ${address} udpport = ${port} }`,
        "$(ls -d /sys/class/net/*/device | cut -d/ -f5 | sed 's/.*/  pcap { dev = & }/')",
        '}',
        'END',
        'sudo systemctl enable hsflowd && sudo systemctl restart hsflowd',
      ],
      note: 'Install Host sFlow first. It then samples each NIC, also a virtual one. This configuration was not tried.',
    },
  };
}
