package preview

import (
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// This file implements just enough of plugin protocol 6 for a provider whose data sources return their own
// configuration.

func handleCall(method string, stream grpc.ServerStream) error {
	var request []byte
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	response, err := buildResponse(method, request)
	if err != nil {
		return err
	}
	return stream.SendMsg(&response)
}

func buildResponse(method string, request []byte) ([]byte, error) {
	switch method {
	case "/tfplugin6.Provider/GetProviderSchema":
		return providerSchema(), nil
	case "/tfplugin6.Provider/ReadDataSource":
		return readDataSource(request)
	case "/tfplugin6.Provider/ValidateProviderConfig", "/tfplugin6.Provider/ConfigureProvider",
		"/tfplugin6.Provider/ValidateDataResourceConfig", "/tfplugin6.Provider/StopProvider":
		// Succeed without doing anything. StopProvider must not stop the provider, because other stacks may be planning
		// with it.
		return nil, nil
	}
	return nil, status.Error(codes.Unimplemented, method) // OpenTofu and Terraform work without the remaining provider calls
}

// readDataSource returns a response whose state (1) is the request's config (2).
func readDataSource(request []byte) ([]byte, error) {
	config, found := providerrpc.Lookup(request, 2)
	if !found {
		return nil, status.Error(codes.InvalidArgument, "the request has no configuration")
	}
	return providerrpc.AppendField(nil, 1, config), nil
}

// An argument of a data source. Its mode is the corresponding protocol field. An optional and
// computed argument is null unless set.
type argument struct {
	name, kind string // kind is a type in JSON
	modes      []protowire.Number
}

const (
	required  = 4
	optional  = 5
	computed  = 6
	sensitive = 7
)

const (
	textType    = `"string"`
	dynamicType = `"dynamic"`
)

// providerSchema is the response to GetProviderSchema: a provider without configuration (1), and
// its data sources (3). They have the arguments of the data sources that they replace, and their
// results can be set too.
func providerSchema() []byte {
	out := providerrpc.AppendField(nil, 1, encodeSchema())
	for name, s := range map[string][]byte{
		"terraform_remote_state": encodeSchema(
			argument{"backend", textType, []protowire.Number{required}},
			argument{"workspace", textType, []protowire.Number{optional}},
			argument{"config", dynamicType, []protowire.Number{optional}},
			argument{"defaults", dynamicType, []protowire.Number{optional}},
			argument{"outputs", dynamicType, []protowire.Number{optional, computed}},
		),
		"tfe_outputs": encodeSchema(
			argument{"id", textType, []protowire.Number{optional, computed}},
			argument{"workspace", textType, []protowire.Number{required}},
			argument{"organization", textType, []protowire.Number{optional, computed}},
			argument{"values", dynamicType, []protowire.Number{optional, computed, sensitive}},
			argument{"nonsensitive_values", dynamicType, []protowire.Number{optional, computed}},
		),
	} {
		out = providerrpc.AppendField(out, 3, providerrpc.AppendField(providerrpc.AppendField(nil, 1, []byte(name)), 2, s))
	}
	return out
}

// encodeSchema returns a Schema: its block (2) has attributes (2) with name (1) and type (2).
func encodeSchema(arguments ...argument) []byte {
	var block []byte
	for _, a := range arguments {
		attribute := providerrpc.AppendField(providerrpc.AppendField(nil, 1, []byte(a.name)), 2, []byte(a.kind))
		for _, mode := range a.modes {
			attribute = protowire.AppendVarint(protowire.AppendTag(attribute, mode, protowire.VarintType), 1)
		}
		block = providerrpc.AppendField(block, 2, attribute)
	}
	return providerrpc.AppendField(nil, 2, block)
}
