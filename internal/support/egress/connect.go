package egress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// ConnectMain connects standard input and output to the HOST and PORT in args, and returns the exit code.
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

// connect copies in to a TCP address, and the replies to out. It enforces no network rules, because it runs inside
// a run's sandbox, which enforces them. It tries the proxy first and then a direct connection, because many
// proxies tunnel only to port 443.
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
		_, _ = io.Copy(conn, in) // the copy in the other direction reports a broken connection
		if closer, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = closer.CloseWrite()
		}
	}()
	if _, err := io.Copy(out, conn); err != nil {
		return errors.Join(refusal, err)
	}
	return nil
}
