package providerhost

import (
	"bytes"
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"
)

// A connection is one of the tool's connections to a provider. The tool opens one for each provider instance,
// so a connection has at most one provider configuration.
type connection struct {
	mu         sync.Mutex
	own        *process
	validation *[]byte // the last request to validate the provider's configuration

	// The following fields let a destroy plan end the connection's provider process early; see [proxy.suspendTwin].
	configuration *[]byte // the request that configured the provider, once it has been answered
	active        int     // the number of calls in progress
	used          bool    // the connection has had a call since it was configured
	suspended     bool
	pinned        bool // the provider process must not be suspended
}

func (c *connection) ownProcess() *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.own
}

// acquireProcess gives the connection a process of its own.
func (c *connection) acquireProcess(ctx context.Context, from *pool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.own != nil {
		return nil
	}
	return c.startProcess(ctx, from)
}

// startProcess gives the connection a provider process, and resends the connection's last request to validate the
// provider's configuration. Another process may have answered that request, whereas without the provider host, the same
// process would have received it. The caller holds c.mu.
func (c *connection) startProcess(ctx context.Context, from *pool) error {
	c.own = from.takeProcess()
	if err := c.own.waitReady(ctx); err != nil {
		return unavailableError(err)
	}
	if c.validation == nil {
		return nil
	}
	_, err := c.own.validateConfiguration(ctx, *c.validation)
	return err
}

// beginCall counts a call as active until endCall. If the connection was suspended, beginCall first gives it a
// new provider process with the same configuration.
func (c *connection) beginCall(ctx context.Context, method string, from *pool, known methods) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active++
	c.used = c.configuration != nil
	// Never suspend a process that has opened an ephemeral resource, because the resource may exist only in that process.
	c.pinned = c.pinned || strings.HasSuffix(method, "/OpenEphemeralResource")
	if !c.suspended || method == known.stop {
		return nil
	}
	c.suspended, c.pinned = false, true
	if err := c.startProcess(ctx, from); err != nil {
		return err
	}
	_, err := c.own.invokeMethod(ctx, known.configure, *c.configuration)
	return err
}

func (c *connection) endCall() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active--
}

func (c *connection) setConfiguration(request []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.configuration = &request
}

// suspendProcess takes the provider process away from the connection and returns it, if the connection is idle
// and has the given configuration. Otherwise it returns nil.
func (c *connection) suspendProcess(configuration []byte) (ended *process) {
	if !c.mu.TryLock() { // A locked connection is busy starting a provider process, so it is not idle.
		return nil
	}
	defer c.mu.Unlock()
	if !c.used || c.active > 0 || c.suspended || c.pinned || !bytes.Equal(*c.configuration, configuration) {
		return nil
	}
	ended, c.own, c.suspended = c.own, nil, true
	return ended
}

// validateIn forwards the tool's request to validate a provider configuration to the process target. It
// remembers the request for startProcess.
func (c *connection) validateIn(target *process, stream grpc.ServerStream) error {
	var request []byte
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	c.mu.Lock()
	c.validation = &request
	c.mu.Unlock()

	response, err := target.validateConfiguration(stream.Context(), request)
	if err != nil {
		return err
	}
	return stream.SendMsg(&response)
}

// A peekedStream is a stream whose first request was already read. RecvMsg returns that request again.
type peekedStream struct {
	grpc.ServerStream
	request  []byte
	repeated bool
}

func (s *peekedStream) RecvMsg(message any) error {
	if s.repeated {
		return s.ServerStream.RecvMsg(message)
	}
	*message.(*[]byte), s.repeated = s.request, true
	return nil
}

type connectionKey struct{}

// A connectionTagger puts a [connection] into the context of that connection's calls, and stops the
// connection's provider process when the connection closes.
type connectionTagger struct{}

func (connectionTagger) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, connectionKey{}, &connection{})
}

func (connectionTagger) HandleConn(ctx context.Context, event stats.ConnStats) {
	if _, ended := event.(*stats.ConnEnd); !ended {
		return
	}
	go func() { // do not block, because the gRPC server waits for this handler when it stops
		if own := ctx.Value(connectionKey{}).(*connection).ownProcess(); own != nil && !own.kept.Load() {
			own.stop()
		}
	}()
}

func (connectionTagger) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (connectionTagger) HandleRPC(context.Context, stats.RPCStats)                       {}
