package providerhost

import (
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// A SchemaServer answers the tool's schema calls from this process, without running any provider. Schemas are
// all that the tool needs to show a plan.
type SchemaServer struct {
	Endpoints map[string]providerrpc.Endpoint // by provider address
	servers   []*providerrpc.Server
}

// ServeSchemas serves schemas by provider address, reduced to the types in use.
func ServeSchemas(schemas map[string]*SharedSchema, types *TypeSources) (_ *SchemaServer, err error) {
	s, words := &SchemaServer{Endpoints: map[string]providerrpc.Endpoint{}}, types.readWords()
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	for address, shared := range schemas {
		served := shared.schema
		if words != nil {
			if served, err = served.reduceTypes(words); err != nil {
				return nil, err
			}
		}
		server, err := providerrpc.Serve(func(method string, stream grpc.ServerStream) error {
			if handled, err := served.serveLocally(method, stream); handled {
				return err
			}
			return status.Errorf(codes.Unimplemented, "%s needs a running provider", method)
		})
		if err != nil {
			return nil, err
		}
		s.servers = append(s.servers, server)
		s.Endpoints[address] = providerrpc.Endpoint{Socket: server.Socket, Protocol: served.protocol, PID: os.Getpid()}
	}
	return s, nil
}

// Close stops serving.
func (s *SchemaServer) Close() {
	for _, server := range s.servers {
		_ = server.Close() // at worst a temporary directory is left
	}
}
