package egress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// ConnectMain joins standard input and output to HOST PORT, and returns the exit code.
func ConnectMain(args []string) int {
	err := errors.New("expected a host and a port")
	if len(args) == 2 {
		err = connect(context.Background(), net.JoinHostPort(args[0], args[1]), os.Stdin, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "assize:", err)
		return 1
	}
	return 0
}

// connect enforces no rules: it runs inside a run, whose sandbox does. Many proxies
// tunnel only to port 443, so a failure falls back on a direct connection.
func connect(ctx context.Context, address string, in io.Reader, out io.Writer) error {
	target, err := ParseEndpoint(address)
	if err != nil {
		return err
	}
	rules := Rules{Endpoints: []Endpoint{target}}
	conn, refusal := rules.Tunnel(ctx, address)
	if refusal != nil {
		if conn, err = rules.DialContext(ctx, "tcp", address); err != nil {
			return fmt.Errorf("%w; without the proxy: %w", refusal, err)
		}
	}
	defer conn.Close()
	go func() {
		_, _ = io.Copy(conn, in) // the other direction reports a broken connection
		if closer, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = closer.CloseWrite()
		}
	}()
	if _, err := io.Copy(out, conn); err != nil {
		return errors.Join(refusal, err)
	}
	return nil
}
