package sandbox

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The network namespace has no route out. Init opens listening sockets in it and passes
// them to the supervisor, which makes the allowed connections from the host.

var loopback = &netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1, Name: "lo"}}

// The kinds of socket. Init sends the kind to the supervisor together with each socket's descriptor.
const (
	streamSocket byte = iota
	datagramSocket
)

func setUpNetwork(cfg config) error {
	if err := netlink.LinkSetUp(loopback); err != nil {
		return err
	}
	if err := addAddress(serverAlias); err != nil {
		return err
	}
	addresses := slices.Collect(maps.Keys(cfg.forwardedPorts()))
	if cfg.Network == Public {
		addresses = append(addresses, proxyAddress, dnsAddress, redirectAddress)
		dns, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(dnsAddress))
		if err != nil {
			return err
		}
		if err := sendSocket(datagramSocket, dns); err != nil {
			return err
		}
		// Add a default route only if nftables can redirect TCP connections. Otherwise the HTTP proxy is the only way
		// out of the sandbox.
		if redirectTCP(cfg.Allow.AllowsAllPorts(localhost)) == nil {
			everywhere := &net.IPNet{IP: net.IPv4zero, Mask: net.CIDRMask(0, 32)}
			if err := netlink.RouteAdd(&netlink.Route{LinkIndex: loopback.Index, Dst: everywhere, Src: serverAlias.AsSlice()}); err != nil {
				return fmt.Errorf("add the default route: %w", err)
			}
		}
	}
	for _, address := range addresses {
		if err := addAddress(address.Addr()); err != nil {
			return err
		}
		var plain net.ListenConfig
		plain.SetMultipathTCP(false) // Multipath TCP does not support SO_ORIGINAL_DST
		listener, err := plain.Listen(context.Background(), "tcp", address.String())
		if err != nil {
			return err
		}
		if err := sendSocket(streamSocket, listener.(*net.TCPListener)); err != nil {
			return err
		}
	}
	return nil
}

func addAddress(addr netip.Addr) error {
	if addr.IsLoopback() {
		return nil
	}
	return netlink.AddrReplace(loopback, &netlink.Addr{IPNet: netlink.NewIPNet(addr.AsSlice()), Flags: unix.IFA_F_NODAD})
}

// redirectTCP sends outbound IPv4 connections to redirectAddress, for clients that
// use no proxy, such as ssh and database providers.
func redirectTCP(includeLoopback bool) error {
	// Leave the netlink connection to nftables open, because closing it is slow: the kernel waits for an RCU grace
	// period.
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return err
	}
	to := redirectAddress.Addr().AsSlice()
	exempt := to[:1] // by default, all of 127.0.0.0/8 is exempt from redirection
	if includeLoopback {
		exempt = to
	}
	const destinationOffset = 16
	table := conn.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: "assize"})
	chain := conn.AddChain(&nftables.Chain{
		Table: table, Name: "output", Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityNATDest,
	})
	conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Payload{Base: expr.PayloadBaseNetworkHeader, Offset: destinationOffset, Len: uint32(len(exempt)), DestRegister: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: exempt},
		&expr.Immediate{Register: 1, Data: to},
		&expr.Immediate{Register: 2, Data: binary.BigEndian.AppendUint16(nil, redirectAddress.Port())},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1, RegProtoMin: 2},
	}})
	return conn.Flush()
}

type socket interface {
	syscall.Conn
	io.Closer
}

func withDescriptor(s syscall.Conn, use func(fd int) error) error {
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	if err := raw.Control(func(fd uintptr) { err = use(int(fd)) }); err != nil {
		return err
	}
	return err
}

// sendSocket moves s from init to the supervisor.
func sendSocket(kind byte, s socket) error {
	defer s.Close()
	return withDescriptor(s, func(fd int) error { return unix.Sendmsg(controlFD, []byte{kind}, unix.UnixRights(fd), nil, 0) })
}

// relayNetwork serves the listening sockets that the sandbox's init process sends, until that process exits.
func relayNetwork(cfg config, control *net.UnixConn) error {
	r := newRelay(cfg)
	kind, rights := make([]byte, 1), make([]byte, unix.CmsgSpace(4))
	for {
		n, size, _, _, err := control.ReadMsgUnix(kind, rights)
		if err != nil || n == 0 {
			return nil // the sandbox's init process has ended, and reports any failure itself
		}
		if size != len(rights) {
			return errors.New("received no socket; check the limit on open files")
		}
		f := os.NewFile(uintptr(binary.NativeEndian.Uint32(rights[unix.CmsgLen(0):])), "socket")
		if err := cmp.Or(r.serveSocket(kind[0], f), f.Close()); err != nil {
			return err
		}
	}
}

// originalDestination returns the address that a redirected client connected to.
func originalDestination(conn *net.TCPConn) (to netip.AddrPort, err error) {
	err = withDescriptor(conn, func(fd int) error {
		// x/sys has no getsockopt function for a sockaddr_in, but an IPv6Mreq is large enough to hold the address.
		value, err := unix.GetsockoptIPv6Mreq(fd, unix.SOL_IP, unix.SO_ORIGINAL_DST)
		if err == nil {
			to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(value.Multiaddr[4:8])), binary.BigEndian.Uint16(value.Multiaddr[2:4]))
		}
		return err
	})
	return to, err
}
