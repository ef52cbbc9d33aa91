package providerhost

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	"github.com/assize-iac/assize/internal/providerrpc"
)

// methods are the calls that the host does more with than forward them.
type methods struct{ schema, identities, validate, configure, stop string }

func methodsOf(protocol int) methods {
	if protocol == 5 {
		const service = "/tfplugin5.Provider/"
		return methods{service + "GetSchema", service + "GetResourceIdentitySchemas", service + "PrepareProviderConfig", service + "Configure", service + "Stop"}
	}
	const service = "/tfplugin6.Provider/"
	return methods{service + "GetProviderSchema", service + "GetResourceIdentitySchemas", service + "ValidateProviderConfig", service + "ConfigureProvider", service + "StopProvider"}
}

// A proxy serves one provider to the tool.
type proxy struct {
	pool   *pool
	schema schema
	server *providerrpc.Server
}

func (p *proxy) start(ctx context.Context, request Request, used func() map[string]bool) (err error) {
	key := schemaKey(p.pool.pkg, os.Environ())
	var cached bool
	if p.schema, cached = decodeSchema(request.Cache.read(key)); !cached {
		if p.schema, err = fetchSchema(ctx, p.pool); err != nil {
			return err
		}
		if !p.schema.hasDiagnostics() {
			request.Cache.write(key, p.schema.encode())
		}
	}
	if p.pool.needsSchema = !p.schema.isOptional(); request.Prestart {
		p.pool.borrow().calls.Done()
	}
	if words := used(); words != nil {
		if p.schema, err = p.schema.reduce(words); err != nil {
			return err
		}
	}
	p.server, err = providerrpc.Serve(p.handle, grpc.StatsHandler(connectionTagger{}))
	return err
}

func (p *proxy) handle(method string, stream grpc.ServerStream) error {
	c, known := stream.Context().Value(connectionKey{}).(*connection), methodsOf(p.schema.protocol)
	if answered, err := p.schema.answer(method, stream); answered {
		return err
	}
	switch method {
	case known.validate:
		stream = validationStream{stream, c}
	case known.configure:
		if err := c.acquire(stream.Context(), p.pool, known); err != nil {
			return err
		}
	}
	target := c.process()
	if target == nil {
		if method == known.stop && !p.pool.hasUnconfigured() {
			return reply(stream, nil)
		}
		target = p.pool.borrow()
		defer target.calls.Done()
	}
	if err := target.wait(stream.Context()); err != nil {
		return unavailable(err)
	}
	return forward(method, stream, target.conn)
}

// brokerMethod is a stream that the tool opens with each connection.
const brokerMethod = "/plugin.GRPCBroker/StartStream"

// answer handles the calls that need no provider.
func (s schema) answer(method string, stream grpc.ServerStream) (answered bool, err error) {
	switch known := methodsOf(s.protocol); {
	case method == brokerMethod:
		// After 30 minutes without an open call, the tool would replace its connection,
		// and so lose its configured provider.
		<-stream.Context().Done()
		return true, nil
	case method == known.schema:
		return true, reply(stream, s.types)
	case method == known.identities && s.hasIdentities:
		return true, reply(stream, s.identities)
	case method == known.identities, !strings.HasPrefix(method, "/tfplugin"): // the plugin library's own services are optional
		return true, status.Error(codes.Unimplemented, method)
	}
	return false, nil
}

func unavailable(err error) error {
	return status.Errorf(codes.Internal, "the provider host cannot start the plugin: %v", err)
}

func reply(stream grpc.ServerStream, response []byte) error {
	if err := stream.RecvMsg(new([]byte)); err != nil {
		return err
	}
	return stream.SendMsg(&response)
}

// forward passes one call to a provider. On the wire, a unary call is a stream of one message.
func forward(method string, tool grpc.ServerStream, conn *grpc.ClientConn) error {
	headers, _ := metadata.FromIncomingContext(tool.Context())
	ctx, cancel := context.WithCancel(metadata.NewOutgoingContext(tool.Context(), headers))
	defer cancel()
	provider, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method, providerrpc.Encoded())
	if err != nil {
		return err
	}
	go func() {
		// Any other failure also ends the responses, with the call's status.
		if copyMessages(provider, tool) == nil {
			_ = provider.CloseSend()
		}
	}()
	return copyMessages(tool, provider)
}

type messageStream interface {
	SendMsg(any) error
	RecvMsg(any) error
}

func copyMessages(to, from messageStream) error {
	for {
		var message []byte
		if err := from.RecvMsg(&message); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := to.SendMsg(&message); err != nil {
			return err
		}
	}
}

// A connection is one provider instance of the tool, and so at most one configuration.
type connection struct {
	mu         sync.Mutex
	own        *process
	validation *[]byte // the last request to validate its configuration
}

func (c *connection) process() *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.own
}

// acquire gives the connection a process of its own. That process validates the
// configuration first, as it would without the host, because another may have done so.
func (c *connection) acquire(ctx context.Context, from *pool, known methods) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.own != nil {
		return nil
	}
	c.own = from.take()
	if err := c.own.wait(ctx); err != nil {
		return unavailable(err)
	}
	if c.validation == nil {
		return nil
	}
	_, err := c.own.invoke(ctx, known.validate, *c.validation)
	return err
}

// A validationStream remembers the request in its connection.
type validationStream struct {
	grpc.ServerStream
	connection *connection
}

func (s validationStream) RecvMsg(message any) error {
	err := s.ServerStream.RecvMsg(message)
	if err == nil {
		s.connection.mu.Lock()
		defer s.connection.mu.Unlock()
		s.connection.validation = message.(*[]byte)
	}
	return err
}

type connectionKey struct{}

// A connectionTagger puts a [connection] into the context of its calls, and ends its
// process with it.
type connectionTagger struct{}

func (connectionTagger) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, connectionKey{}, &connection{})
}

func (connectionTagger) HandleConn(ctx context.Context, event stats.ConnStats) {
	if _, ended := event.(*stats.ConnEnd); !ended {
		return
	}
	go func() { // the server waits for this handler when it stops
		if own := ctx.Value(connectionKey{}).(*connection).process(); own != nil {
			own.stop()
		}
	}()
}

func (connectionTagger) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (connectionTagger) HandleRPC(context.Context, stats.RPCStats)                       {}
