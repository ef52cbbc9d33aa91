package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
)

// Contents holds the data parsed from a state. It does not affect whether the state is accepted,
// since an encrypted state exposes almost none of it (docs/reference/state.md#writes).
type Contents struct {
	Format    int    // "version" in the file, or 0
	Serial    *int64 // nil if absent
	Lineage   string
	Tool      string // the version of OpenTofu or Terraform that wrote the state
	Encrypted bool   // the file is an envelope of OpenTofu's state encryption
	Partial   bool   // some part exceeds the parsing limits
	Outputs   []Output
	Resources []Resource // may be truncated
	Managed   int        // instances of managed resources
}

// An Output is a root module output.
type Output struct {
	Name      string          `json:"name"`
	Sensitive bool            `json:"sensitive,omitempty"`
	Type      json.RawMessage `json:"type,omitempty"`  // as the tool writes types, such as ["list","string"]
	Value     json.RawMessage `json:"value,omitempty"` // absent if the state is encrypted
}

// A Resource is a resource or data block, with the number of its instances.
type Resource struct {
	Module   string `json:"module,omitempty"` // address; "" for the root
	Mode     string `json:"mode"`             // "managed" or "data"
	Type     string `json:"type"`
	Name     string `json:"name"`
	Provider string `json:"provider"`
	Count    int    `json:"count"`

	// Keys holds the first instances' keys: numbers, strings, or null for an instance without one.
	Keys []json.RawMessage `json:"keys,omitempty"`
}

const (
	// tokenMax bounds the memory that one string of a state can take, in bytes.
	tokenMax = 16 << 20
	// outputsMax bounds all outputs of a state together, in bytes.
	outputsMax = 16 << 20
	// outputsCount limits the outputs kept, since each becomes a document when the version is read.
	outputsCount = 10000
	// resourcesMax limits the resources listed, and the instances of each. All are counted.
	resourcesMax = 10000
	// listedMax limits the data kept for resources and their instances, in bytes.
	listedMax = 16 << 20
	keyCost   = 32 // bytes that a key takes beside its text
)

// errToken reports a string that exceeds the parsing limit.
var errToken = errors.New("JSON value exceeds the size limit")

// errShape reports valid JSON that does not have a state's structure.
var errShape = errors.New("unexpected state structure")

// Read parses a whole state in bounded memory. It returns an error if the state is not a JSON
// object or r fails.
func Read(r io.Reader) (Contents, error) {
	s := &skimmer{from: r}
	s.dec = jsontext.NewDecoder(s, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	var c Contents
	err := s.readObject(func(name string) error { return s.readMember(&c, name) })
	if err == nil {
		_, err = s.dec.ReadToken()
		if err == nil {
			err = errShape // more JSON follows the state's top-level object
		} else if errors.Is(err, io.EOF) {
			err = nil
		}
	}
	if errors.Is(err, errToken) {
		c.Partial = true
		_, err = io.Copy(io.Discard, r)
	}
	if !tool().MatchString(c.Tool) {
		c.Tool = ""
	}
	if c.Format != int(int32(c.Format)) {
		c.Format = 0
	}
	return c, err
}

// tool matches a version of OpenTofu or Terraform. Any other text in a state's version field is discarded.
var tool = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9A-Za-z.+_-]{1,100}$`) })

// A skimmer feeds bytes to a decoder, and stops if the decoder would buffer too many.
type skimmer struct {
	from   io.Reader
	dec    *jsontext.Decoder
	read   int64
	listed int // bytes of resources that are kept
}

// reserveBytes reports whether this many more bytes of resources may be kept.
func (s *skimmer) reserveBytes(bytes int) bool {
	if s.listed+bytes > listedMax {
		return false
	}
	s.listed += bytes
	return true
}

func (s *skimmer) Read(p []byte) (int, error) {
	if s.read-s.dec.InputOffset() > tokenMax {
		return 0, errToken
	}
	n, err := s.from.Read(p)
	s.read += int64(n)
	return n, err
}

// readObject reads one object and calls fn before each of its values.
func (s *skimmer) readObject(fn func(name string) error) error {
	if s.dec.PeekKind() != '{' {
		return s.unexpectedError()
	}
	if _, err := s.dec.ReadToken(); err != nil {
		return err
	}
	for s.dec.PeekKind() != '}' {
		name, err := s.dec.ReadToken()
		if err != nil {
			return err
		}
		if err := fn(name.String()); err != nil {
			return err
		}
	}
	_, err := s.dec.ReadToken()
	return err
}

// unexpectedError skips the next value and returns its syntax error, or else errShape.
func (s *skimmer) unexpectedError() error {
	if err := s.dec.SkipValue(); err != nil {
		return err
	}
	return errShape
}

// readMember reads one member of the file.
func (s *skimmer) readMember(c *Contents, name string) error {
	switch name {
	case "version":
		return readScalar(s, &c.Format)
	case "serial":
		return readScalar(s, &c.Serial)
	case "lineage":
		return readScalar(s, &c.Lineage)
	case "terraform_version":
		return readScalar(s, &c.Tool)
	case "encrypted_data":
		c.Encrypted = true
	case "outputs":
		return s.readOutputs(c)
	case "resources":
		return s.readResources(c)
	}
	return s.dec.SkipValue()
}

// readScalar decodes a JSON scalar into the variable into. A value of another type is treated as absent.
func readScalar[T any](s *skimmer, into *T) error {
	if k := s.dec.PeekKind(); k == '{' || k == '[' {
		return s.dec.SkipValue()
	}
	value, err := s.dec.ReadValue()
	if err != nil {
		return err
	}
	var decoded T // discard a partly decoded value
	if json.Unmarshal(value, &decoded) == nil {
		*into = decoded
	}
	return nil
}

// readOutputs reads the outputs object of a version 4 state file.
func (s *skimmer) readOutputs(c *Contents) error {
	if s.dec.PeekKind() != '{' {
		return s.dec.SkipValue()
	}
	size := 0
	err := s.readObject(func(name string) error {
		if size > outputsMax || len(c.Outputs) == outputsCount || s.dec.PeekKind() != '{' {
			c.Partial = true
			return s.dec.SkipValue()
		}
		value, err := s.dec.ReadValue()
		if err != nil {
			return err
		}
		size += len(name) + len(value)
		o := Output{Name: strings.Clone(name)}
		if json.Unmarshal(value, &o) == nil {
			o.Name = name
			c.Outputs = append(c.Outputs, o)
		}
		return nil
	})
	sortOutputs(c.Outputs)
	return err
}

func sortOutputs(all []Output) {
	slices.SortStableFunc(all, func(a, b Output) int { return strings.Compare(a.Name, b.Name) })
}

// ParseOutputs reads the outputs that a client sends beside a state: an object of
// objects, in JSON. Text that is empty or null holds none.
func ParseOutputs(text []byte) ([]Output, error) {
	if text = bytes.TrimSpace(text); len(text) == 0 || string(text) == "null" {
		return nil, nil
	}
	var c Contents
	s := &skimmer{from: bytes.NewReader(text)}
	s.dec = jsontext.NewDecoder(s, jsontext.AllowDuplicateNames(true))
	if s.dec.PeekKind() != '{' {
		return nil, errShape
	}
	if err := s.readOutputs(&c); err != nil {
		return nil, err
	}
	if c.Partial {
		return nil, errShape
	}
	return c.Outputs, nil
}

// readResources reads the resources array of a version 4 state file.
func (s *skimmer) readResources(c *Contents) error {
	if s.dec.PeekKind() != '[' {
		return s.dec.SkipValue()
	}
	if _, err := s.dec.ReadToken(); err != nil {
		return err
	}
	for s.dec.PeekKind() != ']' {
		if s.dec.PeekKind() != '{' {
			if err := s.dec.SkipValue(); err != nil {
				return err
			}
			continue
		}
		var r Resource
		if err := s.readObject(func(name string) error { return s.resourceMember(&r, name) }); err != nil {
			return err
		}
		if r.Mode == "managed" {
			c.Managed += r.Count
		}
		if len(c.Resources) < resourcesMax && s.reserveBytes(len(r.Module)+len(r.Mode)+len(r.Type)+len(r.Name)+len(r.Provider)) {
			c.Resources = append(c.Resources, r)
		}
	}
	_, err := s.dec.ReadToken()
	return err
}

func (s *skimmer) resourceMember(r *Resource, name string) error {
	switch name {
	case "module":
		return readScalar(s, &r.Module)
	case "mode":
		return readScalar(s, &r.Mode)
	case "type":
		return readScalar(s, &r.Type)
	case "name":
		return readScalar(s, &r.Name)
	case "provider":
		return readScalar(s, &r.Provider)
	case "instances":
		return s.readInstances(r)
	}
	return s.dec.SkipValue()
}

// readInstances counts a resource's instances and keeps only their keys, since their values contain secrets.
func (s *skimmer) readInstances(r *Resource) error {
	if s.dec.PeekKind() != '[' {
		return s.dec.SkipValue()
	}
	if _, err := s.dec.ReadToken(); err != nil {
		return err
	}
	for s.dec.PeekKind() != ']' {
		key, err := s.instanceKey()
		if err != nil {
			return err
		}
		r.Count++
		if len(r.Keys) < resourcesMax && s.reserveBytes(keyCost+len(key)) {
			r.Keys = append(r.Keys, key)
		}
	}
	_, err := s.dec.ReadToken()
	return err
}

// instanceKey reads one resource instance and returns its index_key, or null if it has none.
func (s *skimmer) instanceKey() (json.RawMessage, error) {
	key := json.RawMessage("null")
	if s.dec.PeekKind() != '{' {
		return key, s.dec.SkipValue()
	}
	err := s.readObject(func(name string) error {
		if name != "index_key" {
			return s.dec.SkipValue()
		}
		return readScalar(s, &key)
	})
	return key, err
}

// Conceal returns outputs without their values. It is used for encrypted states, whose values must
// be hidden from the server too.
func Conceal(outputs []Output) []Output {
	bare := make([]Output, len(outputs))
	for i, o := range outputs {
		bare[i] = Output{Name: o.Name, Sensitive: o.Sensitive}
	}
	return bare
}
