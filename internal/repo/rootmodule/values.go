package rootmodule

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// EnvPrefix starts the names of the environment variables that set input variables.
const EnvPrefix = "TF_VAR_"

// A Value is the value of an input variable before conversion to its type, which is how
// saved plans store it.
type Value struct {
	Source api.VariableSource
	File   string // the name of the variable file as it was given, if Source is a file
	value  cty.Value
}

// Values holds the values of input variables, by name.
type Values map[string]Value

// Resolve returns the values that the tool gives to declared variables, from the
// environment, the automatic variable files and args, which are -var and -var-file
// options. A variable that keeps its default has no value.
func (m *Module) Resolve(env map[string]string, args []string) Values {
	values := Values{}
	for name, text := range env {
		if name, ok := strings.CutPrefix(name, EnvPrefix); ok {
			values[name] = m.parseValue(name, text, api.FromEnvironment)
		}
	}
	for _, name := range m.autoVarFiles {
		m.readValues(name, values)
	}
	maps.Copy(values, m.Arguments(args))
	return m.keepDeclared(values)
}

// Arguments returns the values that the -var and -var-file options in args give to declared variables.
func (m *Module) Arguments(args []string) Values {
	values := Values{}
	for _, arg := range args {
		if file, ok := strings.CutPrefix(arg, "-var-file="); ok {
			m.readValues(file, values)
		} else if name, text, ok := strings.Cut(strings.TrimPrefix(arg, "-var="), "="); ok {
			values[name] = m.parseValue(name, text, api.FromArgument)
		}
	}
	return m.keepDeclared(values)
}

// keepDeclared removes the values of undeclared variables, unless a declaration may have been missed.
func (m *Module) keepDeclared(values Values) Values {
	maps.DeleteFunc(values, func(name string, _ Value) bool {
		_, ok := m.Variables[name]
		return !ok && !m.Partial && !strings.HasPrefix(name, invalidFile)
	})
	return values
}

// Missing returns the required variables that have no value, sorted by name.
func (m *Module) Missing(values Values) (missing []Variable) {
	for _, name := range slices.Sorted(maps.Keys(m.Variables)) {
		if _, set := values[name]; !set && m.Variables[name].Required {
			missing = append(missing, m.Variables[name])
		}
	}
	return missing
}

// WithDefaults returns the given values, plus the defaults of the variables without a value, ready to be encoded as JSON.
func (m *Module) WithDefaults(values Values) map[string]any {
	all := map[string]any{}
	for name, v := range m.Variables {
		if value, set := values[name]; set {
			all[name] = value
		} else if !v.Required {
			all[name] = Value{value: v.fallback}
		}
	}
	return all
}

// invalidFile is the prefix of a pseudo-variable's name. If a variable file cannot be parsed, its whole content is stored
// under that name in place of its values.
const invalidFile = "values of "

func (m *Module) readValues(name string, into Values) {
	path := name
	if !filepath.IsAbs(path) {
		path = filepath.Join(m.Dir, name)
	}
	data, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	syntax := name
	if strings.HasPrefix(strings.TrimSpace(string(data)), "{") {
		syntax += ".json" // OpenTofu parses a variable file that starts with "{" as JSON, whatever its name.
	}
	body, diags := tfconfig.Parse(data, syntax)
	if body != nil {
		attrs, more := body.JustAttributes()
		diags = diags.Extend(more)
		for variable, attr := range attrs {
			value, more := attr.Expr.Value(nil)
			diags = diags.Extend(more)
			if !more.HasErrors() {
				into[variable] = Value{api.FromFile, name, value}
			}
		}
	}
	if err != nil || diags.HasErrors() {
		into[invalidFile+filepath.Base(path)] = Value{api.FromFile, name, cty.StringVal(string(data))}
	}
}

func (m *Module) parseValue(name, text string, source api.VariableSource) Value {
	if m.Variables[name].parsed {
		expression, diags := hclsyntax.ParseExpression([]byte(text), name, hcl.InitialPos)
		if !diags.HasErrors() {
			if value, diags := expression.Value(nil); !diags.HasErrors() {
				return Value{Source: source, value: value}
			}
		}
	}
	return Value{Source: source, value: cty.StringVal(text)}
}

// MarshalJSON encodes the value without its source. Equal values have the same encoding.
func (v Value) MarshalJSON() ([]byte, error) {
	if data, err := (ctyjson.SimpleJSONValue{Value: v.value}).MarshalJSON(); err == nil {
		return data, nil
	}
	return json.Marshal(v.value.GoString()) // Fall back to Go syntax for a value that JSON cannot represent, such as infinity.
}

// Equal reports whether two values are the same, wherever they come from.
func (v Value) Equal(other Value) bool { return v.value.RawEquals(other.value) }

// Text returns a variable's value in the form that -var and TF_VAR_ accept. It reports false if the value has no such form, as
// for a list in a variable without a type.
func (m *Module) Text(name string, v Value) (string, bool) {
	switch {
	case !v.value.IsWhollyKnown():
		return "", false
	case m.Variables[name].parsed:
		return string(hclwrite.TokensForValue(v.value).Bytes()), true
	case v.value.IsNull() || !v.value.Type().IsPrimitiveType():
		return "", false
	case v.value.Type() == cty.String:
		return v.value.AsString(), true
	}
	return string(hclwrite.TokensForValue(v.value).Bytes()), true
}
