package providerhost

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// methods names the calls that the host intercepts instead of just forwarding.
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
	*service
	pool     *pool
	server   *providerrpc.Server
	protocol int

	prepare   func() error // initialises the fields schema, schemaKey and first; runs only once
	schema    schema
	schemaKey atomic.Pointer[string]
	first     *process // a process that is started before it is needed; may be nil

	mu         sync.Mutex
	configured []*connection // the configured connections, oldest first; recorded only for a destroy plan
}

func (p *proxy) start(ctx context.Context) (err error) {
	p.prepare = sync.OnceValue(func() error { return p.loadSchema(ctx) })
	accepted := p.refuseStranger
	if p.Wrapped {
		accepted = p.tool.inspectPeer
		p.protocol, err = p.Cache.protocolOf(ctx, p.pool.pkg)
	} else {
		err = p.prepare()
		p.protocol = p.schema.protocol
	}
	if err == nil {
		p.server, err = providerrpc.ServeObserved(p.handleCall, accepted, grpc.StatsHandler(connectionTagger{}))
	}
	return err
}

func (p *proxy) loadSchema(ctx context.Context) (err error) {
	environ := os.Environ()
	if p.Wrapped {
		if environ, err = p.tool.currentEnviron(); err != nil {
			return err
		}
		p.pool.environ = environ
	}

	key := schemaKey(p.pool.pkg, environ)
	p.schemaKey.Store(&key)
	var cached bool
	if p.schema, cached = decodeSchema(p.Cache.readEntry(key)); !cached {
		if p.schema, err = fetchSchema(ctx, p.pool); err != nil {
			return err
		}
		if !p.schema.hasDiagnostics() {
			p.Cache.writeEntry(key, p.schema.encode())
		}
	}
	p.pool.needsSchema = !p.schema.isOptional()
	if p.Prestart {
		p.first = p.pool.borrowProcess()
		p.first.calls.Done()
	}
	if words := p.usedTypes(); words != nil {
		p.schema, err = p.schema.reduceTypes(words)
	}
	return err
}

func (p *proxy) handleCall(method string, stream grpc.ServerStream) error {
	_, refusal := p.tool.currentEnviron()
	if err := cmp.Or(refusal, p.prepare()); err != nil {
		return unavailableError(err)
	}
	c, known := stream.Context().Value(connectionKey{}).(*connection), methodsOf(p.schema.protocol)
	// Wait for the provider even though its schema is cached. Loading the schemas is how the tool learns, before
	// it changes anything, that a provider cannot start.
	if method == known.schema && p.first != nil {
		if err := p.first.waitReady(stream.Context()); err != nil {
			return unavailableError(err)
		}
	}
	if method == known.identities && p.reads != nil {
		p.reads.identities.Store(true)
	}
	if handled, err := p.schema.serveLocally(method, stream); handled {
		return err
	}
	defer c.endCall()
	if err := c.beginCall(stream.Context(), method, p.pool, known); err != nil {
		return err
	}
	if method == known.configure {
		if p.TwoPasses {
			peeked := &peekedStream{ServerStream: stream}
			if err := stream.RecvMsg(&peeked.request); err != nil {
				return err
			}
			stream = peeked
			p.suspendTwin(c, peeked.request)
			defer c.setConfiguration(peeked.request)
		}
		if err := c.acquireProcess(stream.Context(), p.pool); err != nil {
			return err
		}
	}
	target := c.ownProcess()
	if target == nil {
		if method == known.stop && !p.pool.hasUnconfigured() {
			return sendReply(stream, nil)
		}
		target = p.pool.borrowProcess()
		defer target.calls.Done()
	}
	if err := target.waitReady(stream.Context()); err != nil {
		return unavailableError(err)
	}

	switch {
	case method == known.validate:
		return c.validateIn(target, stream)
	case p.reads != nil && strings.HasSuffix(method, "/UpgradeResourceState"):
		return p.reads.forwardUpgrade(method, stream, target, p.schema)
	case p.reads != nil && strings.HasSuffix(method, "/ReadResource"):
		return p.reads.postponeRead(method, stream, target)
	}
	return forwardCall(method, stream, target.conn)
}

// suspendTwin ends the provider process of an idle connection with the same configuration as c. A destroy plan
// configures every provider twice and never closes the first connection, which would double the providers'
// memory. If the idle connection is an alias that is still in use, its next call restarts the process.
func (p *proxy) suspendTwin(c *connection, configuration []byte) {
	p.mu.Lock()
	earlier := p.configured
	p.configured = append(p.configured, c)
	p.mu.Unlock()
	for _, twin := range earlier {
		if ended := twin.suspendProcess(configuration); ended != nil {
			ended.stop()
			return
		}
	}
}

// brokerMethod is a stream that the tool opens with each connection.
const brokerMethod = "/plugin.GRPCBroker/StartStream"

// serveLocally handles the calls that need no provider.
func (s schema) serveLocally(method string, stream grpc.ServerStream) (handled bool, err error) {
	switch known := methodsOf(s.protocol); {
	case method == brokerMethod:
		// Keep the plugin broker's gRPC stream open. After 30 minutes without an open call, the tool would replace its
		// connection, and so lose its configured provider.
		<-stream.Context().Done()
		return true, nil
	case method == known.schema:
		return true, sendReply(stream, s.types)
	case method == known.identities && s.hasIdentities:
		return true, sendReply(stream, s.identities)
	// Answer Unimplemented for identity schemas that the provider lacks, and for go-plugin's own gRPC services, which
	// are optional.
	case method == known.identities, !strings.HasPrefix(method, "/tfplugin"):
		return true, status.Error(codes.Unimplemented, method)
	}
	return false, nil
}

func unavailableError(err error) error {
	return status.Errorf(codes.Internal, "the provider host cannot start the plugin: %v", err)
}

func sendReply(stream grpc.ServerStream, response []byte) error {
	if err := stream.RecvMsg(new([]byte)); err != nil {
		return err
	}
	return stream.SendMsg(&response)
}

// forwardCall passes one call to a provider. On the wire, a unary call is a stream of one message.
func forwardCall(method string, tool grpc.ServerStream, conn *grpc.ClientConn) error {
	headers, _ := metadata.FromIncomingContext(tool.Context())
	ctx, cancel := context.WithCancel(metadata.NewOutgoingContext(tool.Context(), headers))
	defer cancel()
	provider, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method, providerrpc.Encoded())
	if err != nil {
		return err
	}
	go func() {
		// If copying the requests fails, the stream of responses fails too, and reports the call's status.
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
