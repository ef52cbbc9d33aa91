package policy

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Bundle is the metadata from a policy's archive. It is only a claim: the files are evaluated,
// and an engine compares the two (docs/reference/bundle.md#verification).
type Bundle struct {
	Digest    string // of the archive's bytes; "" until it is built
	Evaluator string // the evaluator that checked the policy at build time; "" for a bundle that OPA built
	OPA       *OPA   // Rego only
}

// OPA holds the metadata of a Rego policy in OPA's bundle format.
type OPA struct {
	Capabilities     string         // digest of the built-ins that policies could call; "" for a bundle that OPA built
	Roots            []string       // slash-separated paths below data that the bundle fills; nil for all of data
	RegoVersion      *int           // 0 or 1; nil if unset, which OPA treats as 1
	FileRegoVersions map[string]int // per-file exceptions, by glob
	Data             []byte         // all documents below data, as one JSON object; nil without any
}

// A Packer is an engine whose evaluator has its own bundle format, and which can supply that
// format's metadata.
type Packer interface {
	Pack(Source) (*OPA, error)
}

// Checked returns src ready for bundling, with the engine that accepts it. It returns an error if
// the policy cannot be evaluated.
func Checked(engines []Engine, src Source) (checked Source, err error) {
	defer func() {
		if r := recover(); r != nil {
			checked, err = Source{}, problem.New(api.Internal, "the %s engine panicked", src.Language)
		}
	}()
	if err := Check(engines, src); err != nil {
		return Source{}, err
	}
	e := findEngine(engines, src.Language)
	src.Bundle = &Bundle{Evaluator: e.Evaluator()}
	if p, ok := e.(Packer); ok {
		opa, err := p.Pack(src)
		if err != nil {
			return Source{}, err
		}
		src.Bundle.OPA = opa
	}
	return src, nil
}

// WithRego applies Rego options: files are added, and settings that o has replace
// those of s. Other languages ignore them. An Assize bundle stores its own options
// and accepts only [RunOptions] (docs/reference/bundle.md#building).
func (s Source) WithRego(o RegoOptions) (Source, error) {
	if s.Language != api.Rego {
		return s, nil
	}
	r := &s.Rego
	r.Facts, r.Combine = slices.Concat(r.Facts, o.Facts), r.Combine || o.Combine
	if r.BuiltinErrors = cmp.Or(o.BuiltinErrors, r.BuiltinErrors); r.BuiltinErrors != BuiltinErrorsWarn {
		r.BuiltinErrors = ""
	}
	if s.Bundle != nil && s.Bundle.Evaluator != "" {
		o.RunOptions = (RunOptions{})
		if o.IsZero() {
			return s, nil
		}
		return Source{}, problem.New(api.Invalid, "policy %s is a bundle, which stores its own Rego settings", s.Path).
			WithHint("leave out --namespace, --all-namespaces, --data and --input-shape, or name the directory that the bundle was built from")
	}
	if len(o.Namespaces) > 0 || o.AllNamespaces {
		r.Namespaces, r.AllNamespaces = o.Namespaces, o.AllNamespaces
	}
	r.Data = slices.Concat(r.Data, o.Data)
	r.InputShape, r.Contract = cmp.Or(o.InputShape, r.InputShape), cmp.Or(o.Contract, r.Contract)
	return s, nil
}
