package providerhost

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// sharedMax bounds a shared schema after decompression, in bytes.
const sharedMax = 256 << 20

// A SharedSchema is a provider's schema that was extracted without running user code, so that other runs can
// use it (docs/concepts/provider-host.md#shared-schemas).
type SharedSchema struct {
	schema      schema
	executable  string // the file name of the provider's executable
	environment string // a digest of the provider's environment variables, from [describeEnvironment]
	anyCloud    bool   // the schema is the same with and without the cloud variables
}

// Extract runs the provider in dir and returns its encoded [SharedSchema]. Unless it is known whether
// the schema depends on the cloud variables, it asks twice, with and without them.
func Extract(ctx context.Context, dir string, environ []string) ([]byte, error) {
	names, _ := fs.Glob(os.DirFS(dir), executablePrefix+"*")
	if len(names) == 0 {
		return nil, errors.New("the package has no executable")
	}
	files, err := stampOf(dir)
	if err != nil {
		return nil, err
	}
	pkg := Package{Dir: dir, Executable: filepath.Join(dir, names[0]), Stamp: files.digest}
	shared := SharedSchema{executable: names[0]}
	shared.environment, _ = describeEnvironment(environ)
	without, with := extractionEnvironments(shared.executable, environ)
	if with == nil {
		if shared.schema, err = fetchOnce(ctx, pkg, without); err != nil {
			return nil, err
		}
		shared.anyCloud = true
		return shared.encode()
	}

	// A plan waits for the extraction, so fetch the schemas with and without the cloud variables concurrently.
	var withCloud [sha256.Size]byte
	var asking sync.WaitGroup
	defer asking.Wait()
	asking.Go(func() {
		if other, err := fetchOnce(ctx, pkg, with); err == nil {
			withCloud = fingerprintMessage(other.encode(), 0)
		}
	})
	if shared.schema, err = fetchOnce(ctx, pkg, without); err != nil {
		return nil, err
	}
	withoutCloud := fingerprintMessage(shared.schema.encode(), 0)
	asking.Wait()
	shared.anyCloud = withCloud == withoutCloud
	return shared.encode()
}

func fetchOnce(ctx context.Context, pkg Package, environ []string) (schema, error) {
	from := &pool{ctx: ctx, pkg: pkg, environ: environ}
	s, err := fetchSchema(ctx, from)
	closeProxies([]*proxy{{pool: from}})
	if err == nil && s.hasDiagnostics() {
		err = errors.New("the schema has errors or warnings")
	}
	return s, err
}

// fingerprintMessage hashes a message regardless of the order of its fields, because providers
// encode maps in random order.
func fingerprintMessage(message []byte, depth int) [sha256.Size]byte {
	const depthMax = 200
	fields, err := providerrpc.Fields(message)
	if err != nil || depth == depthMax {
		return sha256.Sum256(message)
	}
	parts := make([][]byte, len(fields))
	for i, f := range fields {
		sum := fingerprintMessage(f.Value, depth+1)
		parts[i] = providerrpc.AppendField(nil, f.Number, sum[:])
	}
	slices.SortFunc(parts, bytes.Compare)
	return sha256.Sum256(slices.Concat(parts...))
}

// The fields of an encoded [SharedSchema].
const (
	sharedSchemaField = iota + 1
	sharedExecutableField
	sharedEnvironmentField
	sharedAnyCloudField
)

func (s *SharedSchema) encode() ([]byte, error) {
	message := providerrpc.AppendField(nil, sharedSchemaField, s.schema.encode())
	message = providerrpc.AppendField(message, sharedExecutableField, []byte(s.executable))
	message = providerrpc.AppendField(message, sharedEnvironmentField, []byte(s.environment))
	if s.anyCloud {
		message = providerrpc.AppendField(message, sharedAnyCloudField, nil)
	}
	if len(message) > sharedMax {
		return nil, fmt.Errorf("the schema exceeds %d MiB", sharedMax>>20)
	}
	var compressed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&compressed, gzip.BestSpeed) // the level is valid
	_, err := w.Write(message)
	err = cmp.Or(err, w.Close())
	return compressed.Bytes(), err
}

// ReadSharedSchema decodes a result of [Extract], for use as the provider at address.
func ReadSharedSchema(r io.Reader, address string) (*SharedSchema, error) {
	plain, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	message, err := io.ReadAll(io.LimitReader(plain, sharedMax))
	if err != nil {
		return nil, err
	}
	entry, _ := providerrpc.Lookup(message, sharedSchemaField)
	executable, _ := providerrpc.Lookup(message, sharedExecutableField)
	environment, _ := providerrpc.Lookup(message, sharedEnvironmentField)
	s := &SharedSchema{executable: string(executable), environment: string(environment)}
	_, s.anyCloud = providerrpc.Lookup(message, sharedAnyCloudField)
	var valid bool
	if s.schema, valid = decodeSchema(entry); !valid {
		return nil, errors.New("invalid schema")
	}
	if !isExecutableOf(s.executable, Lock{Address: address}.Type()) {
		return nil, fmt.Errorf("the schema is that of %.100q", s.executable)
	}
	return s, nil
}

// holdsIn reports whether the provider would return the same schema if it ran in the environment environ.
func (s *SharedSchema) holdsIn(environ []string) bool {
	environment, cloud := describeEnvironment(environ)
	return environment == s.environment && (s.anyCloud || !cloud)
}

// Served returns the schema that a host with this environment has cached for a package, or nil.
func (c Cache) Served(pkg Package, environ []string) *SharedSchema {
	s, ok := decodeSchema(c.readEntry(schemaKey(pkg, environ)))
	if !ok {
		return nil
	}
	return &SharedSchema{schema: s}
}

// Adopt caches a package's shared schema, if load returns a schema that is valid for the environment environ.
// Otherwise a host later asks the provider for its schema.
func (c Cache) Adopt(pkg Package, environ []string, load func() *SharedSchema) {
	key := schemaKey(pkg, environ)
	if _, err := os.Stat(c.entryPath(key)); err == nil {
		return
	}
	if shared := load(); shared != nil && shared.holdsIn(environ) {
		c.writeEntry(key, shared.schema.encode())
	}
}
