package providerhost

import (
	"bytes"
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"
)

// A connection is one provider instance of the tool, and so at most one configuration.
type connection struct {
	mu         sync.Mutex
	own        *process
	validation *[]byte // the last request to validate its configuration

	// These let a destroy plan end its process early; see [proxy.suspendTwin].
	configuration *[]byte // the request, once it has been answered
	active        int     // calls
	used          bool    // it has had a call since its configuration
	suspended     bool
	pinned        bool // its process must last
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

// startProcess has the process validate the configuration first, as it would without the host,
// because another may have done so. The caller holds c.mu.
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

// beginCall counts a call until endCall. If the connection was suspended, it first gets a
// new process with the same configuration.
func (c *connection) beginCall(ctx context.Context, method string, from *pool, known methods) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active++
	c.used = c.configuration != nil
	c.pinned = c.pinned || strings.HasSuffix(method, "/OpenEphemeralResource") // which may live in the process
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

// suspendProcess takes the process from an idle connection with that configuration, or returns nil.
func (c *connection) suspendProcess(configuration []byte) (ended *process) {
	if !c.mu.TryLock() { // it is starting a process
		return nil
	}
	defer c.mu.Unlock()
	if !c.used || c.active > 0 || c.suspended || c.pinned || !bytes.Equal(*c.configuration, configuration) {
		return nil
	}
	ended, c.own, c.suspended = c.own, nil, true
	return ended
}

// validateIn has a process answer the tool's request to validate a configuration, and remembers the request.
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

// A peekedStream repeats the request that was already read from it.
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
		if own := ctx.Value(connectionKey{}).(*connection).ownProcess(); own != nil && !own.kept.Load() {
			own.stop()
		}
	}()
}

func (connectionTagger) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (connectionTagger) HandleRPC(context.Context, stats.RPCStats)                       {}
