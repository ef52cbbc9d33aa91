// Package providerrpc serves the tools' provider protocol on a private socket, for
// providers that a tool reattaches to instead of starting them. Messages stay encoded,
// so one server handles every method of protocols 5 and 6.
package providerrpc

import (
	"errors"
	"math"
	"net"
	"os"
	"path/filepath"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// A Handler serves one call. method is the full name, such as /tfplugin6.Provider/ReadResource.
// The stream sends and receives *[]byte.
type Handler func(method string, stream grpc.ServerStream) error

// A Server listens on a socket that only this user can reach.
type Server struct {
	Socket string
	grpc   *grpc.Server
}

// Serve starts a server. Its socket is in a new temporary directory, because the
// path of a socket must be short.
func Serve(handle Handler, options ...grpc.ServerOption) (*Server, error) {
	return ServeObserved(handle, nil, options...)
}

// An observedListener passes each new connection to the function accepted, which may be nil.
type observedListener struct {
	net.Listener
	accepted func(*net.UnixConn)
}

func (l observedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil && l.accepted != nil {
		l.accepted(conn.(*net.UnixConn))
	}
	return conn, err
}

// ServeObserved is [Serve], and calls accepted before it serves a connection.
func ServeObserved(handle Handler, accepted func(*net.UnixConn), options ...grpc.ServerOption) (*Server, error) {
	dir, err := os.MkdirTemp("", "assize-")
	if err != nil {
		return nil, err
	}
	socket, err := filepath.Abs(filepath.Join(dir, "provider"))
	if err != nil {
		return nil, errors.Join(err, os.Remove(dir))
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return nil, errors.Join(err, os.Remove(dir))
	}
	server := NewServer(handle, options...)
	go server.Serve(observedListener{listener, accepted}) // runs until Close is called
	return &Server{Socket: socket, grpc: server}, nil
}

// NewServer returns a gRPC server that passes every call of an unregistered service to handle.
func NewServer(handle Handler, options ...grpc.ServerOption) *grpc.Server {
	return grpc.NewServer(append(options, grpc.ForceServerCodec(codec{}), grpc.MaxRecvMsgSize(math.MaxInt32),
		grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
			method, _ := grpc.MethodFromServerStream(stream)
			return handle(method, stream)
		}))...)
}

// Close cancels all calls and removes the socket.
func (s *Server) Close() error {
	s.grpc.Stop()
	return os.RemoveAll(filepath.Dir(s.Socket))
}

// Encoded makes a client's call send and receive *[]byte.
func Encoded() grpc.CallOption { return grpc.ForceCodec(codec{}) }

// A codec leaves *[]byte as it is, and encodes the messages of registered services.
type codec struct{}

func (codec) Name() string { return "proto" }

func (codec) Marshal(v any) ([]byte, error) {
	if encoded, ok := v.(*[]byte); ok {
		return *encoded, nil
	}
	return proto.Marshal(v.(proto.Message))
}

// Unmarshal keeps data without copying it, because gRPC has already copied it for this kind of codec.
func (codec) Unmarshal(data []byte, v any) error {
	if encoded, ok := v.(*[]byte); ok {
		*encoded = data
		return nil
	}
	return proto.Unmarshal(data, v.(proto.Message))
}
