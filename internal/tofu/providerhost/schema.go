package providerhost

import (
	"context"
	"slices"
	"strconv"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// Field numbers in the responses to the schema calls, which are the same in protocols 5 and 6.
const (
	resourcesField    = 2
	dataSourcesField  = 3
	diagnosticsField  = 4
	capabilitiesField = 6
	ephemeralsField   = 8
	listsField        = 9
	actionsField      = 11

	schemaOptionalField = 2 // a field within the message in capabilitiesField

	identitiesField          = 1
	identityDiagnosticsField = 2
)

// A schema holds a provider's responses to the two schema calls: the schemas of its types, and of its resource identities.
type schema struct {
	protocol      int
	types         []byte
	identities    []byte
	hasIdentities bool // the provider implements GetResourceIdentitySchemas
}

func fetchSchema(ctx context.Context, from *pool) (s schema, err error) {
	p := from.borrowProcess()
	defer p.calls.Done()
	if err := p.waitReady(ctx); err != nil {
		return s, err
	}
	s.protocol = p.protocol
	if s.types, err = p.invokeMethod(ctx, methodsOf(s.protocol).schema, nil); err != nil {
		return s, err
	}
	s.identities, err = p.invokeMethod(ctx, methodsOf(s.protocol).identities, nil)
	s.hasIdentities = err == nil
	if status.Code(err) == codes.Unimplemented {
		return s, nil
	}
	return s, err
}

// hasDiagnostics reports whether the responses contain errors or warnings. Such a schema is not cached,
// because the diagnostics may not recur.
func (s schema) hasDiagnostics() bool {
	_, inTypes := providerrpc.Lookup(s.types, diagnosticsField)
	_, inIdentities := providerrpc.Lookup(s.identities, identityDiagnosticsField)
	return inTypes || inIdentities
}

// isOptional reports whether the provider declares that it works without first receiving a schema request.
func (s schema) isOptional() bool {
	capabilities, _ := providerrpc.Lookup(s.types, capabilitiesField)
	value, _ := providerrpc.Lookup(capabilities, schemaOptionalField)
	return slices.Equal(value, []byte{1})
}

// versionOf returns the encoded schema version of a resource type. The result is empty for version 0.
func (s schema) versionOf(name string) []byte {
	const keyField, valueField, versionField = 1, 2, 1
	fields, _ := providerrpc.Fields(s.types)
	for _, f := range fields {
		if f.Number == resourcesField && string(fieldOf(f.Value, keyField)) == name {
			return fieldOf(f.Value, valueField, versionField)
		}
	}
	return nil
}

// reduceTypes returns the schema without the resource and data source types whose names are not among the
// words. It keeps provider functions, and any field that this package does not know.
func (s schema) reduceTypes(words map[string]bool) (_ schema, err error) {
	if s.types, err = keepTypes(s.types, words, resourcesField, dataSourcesField, ephemeralsField, listsField, actionsField); err == nil {
		s.identities, err = keepTypes(s.identities, words, identitiesField)
	}
	return s, err
}

func keepTypes(message []byte, words map[string]bool, maps ...protowire.Number) (kept []byte, err error) {
	fields, err := providerrpc.Fields(message)
	for _, f := range fields {
		if slices.Contains(maps, f.Number) {
			if name, _ := providerrpc.Lookup(f.Value, 1); isWord(name) && !words[string(name)] {
				continue
			}
		}
		kept = append(kept, f.Encoded...)
	}
	return kept, err
}

// encode returns the schema as a cache entry.
func (s schema) encode() []byte {
	entry := providerrpc.AppendField(providerrpc.AppendField(nil, 1, []byte(strconv.Itoa(s.protocol))), 2, s.types)
	if s.hasIdentities {
		entry = providerrpc.AppendField(entry, 3, s.identities)
	}
	return entry
}

func decodeSchema(entry []byte) (s schema, ok bool) {
	protocol, _ := providerrpc.Lookup(entry, 1)
	s.protocol, _ = strconv.Atoi(string(protocol))
	s.types, ok = providerrpc.Lookup(entry, 2)
	s.identities, s.hasIdentities = providerrpc.Lookup(entry, 3)
	return s, ok
}
