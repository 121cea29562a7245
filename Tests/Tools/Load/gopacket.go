// Sums bytes by address pair with gopacket's sFlow decoder. The argument is a capture from make_load.py.
package main

import (
	"encoding/binary"
	"fmt"
	"log"
	"os"

	"github.com/google/gopacket"
	"github.com/google/gopacket/layers"
)

const (
	fileHeaderBytes   = 24
	recordHeaderBytes = 16
	frameHeaderBytes  = 42 // Ethernet, IPv4 and UDP
)

func add(totals map[gopacket.Flow]uint64, sample layers.SFlowFlowSample) {
	for _, record := range sample.Records {
		packet, isPacket := record.(layers.SFlowRawPacketFlowRecord)
		if !isPacket {
			continue
		}
		if network := packet.Header.NetworkLayer(); network != nil {
			totals[network.NetworkFlow()] += uint64(packet.FrameLength) * uint64(sample.SamplingRate)
		}
	}
}

func main() {
	capture, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	totals := map[gopacket.Flow]uint64{}
	rest := capture[fileHeaderBytes:]
	for len(rest) >= recordHeaderBytes {
		end := recordHeaderBytes + binary.LittleEndian.Uint32(rest[8:])
		payload := rest[recordHeaderBytes+frameHeaderBytes : end]
		rest = rest[end:]
		var datagram layers.SFlowDatagram
		if err := datagram.DecodeFromBytes(payload, gopacket.NilDecodeFeedback); err != nil {
			log.Fatal(err)
		}
		for _, sample := range datagram.FlowSamples {
			add(totals, sample)
		}
	}
	fmt.Println(len(totals), "address pairs")
}
