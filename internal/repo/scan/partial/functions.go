package partial

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	ctyyaml "github.com/zclconf/go-cty-yaml"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// functions are called with completely known arguments only.
var functions = map[string]function.Function{
	"abs":             stdlib.AbsoluteFunc,
	"ceil":            stdlib.CeilFunc,
	"chomp":           stdlib.ChompFunc,
	"chunklist":       stdlib.ChunklistFunc,
	"coalescelist":    stdlib.CoalesceListFunc,
	"compact":         stdlib.CompactFunc,
	"concat":          stdlib.ConcatFunc,
	"contains":        stdlib.ContainsFunc,
	"csvdecode":       stdlib.CSVDecodeFunc,
	"distinct":        stdlib.DistinctFunc,
	"element":         stdlib.ElementFunc,
	"flatten":         stdlib.FlattenFunc,
	"floor":           stdlib.FloorFunc,
	"format":          stdlib.FormatFunc,
	"formatlist":      stdlib.FormatListFunc,
	"join":            stdlib.JoinFunc,
	"jsondecode":      stdlib.JSONDecodeFunc,
	"jsonencode":      stdlib.JSONEncodeFunc,
	"keys":            stdlib.KeysFunc,
	"lower":           stdlib.LowerFunc,
	"max":             stdlib.MaxFunc,
	"min":             stdlib.MinFunc,
	"parseint":        stdlib.ParseIntFunc,
	"pow":             stdlib.PowFunc,
	"range":           stdlib.RangeFunc,
	"regex":           stdlib.RegexFunc,
	"regexall":        stdlib.RegexAllFunc,
	"reverse":         stdlib.ReverseListFunc,
	"setintersection": stdlib.SetIntersectionFunc,
	"setproduct":      stdlib.SetProductFunc,
	"setsubtract":     stdlib.SetSubtractFunc,
	"setunion":        stdlib.SetUnionFunc,
	"signum":          stdlib.SignumFunc,
	"slice":           stdlib.SliceFunc,
	"sort":            stdlib.SortFunc,
	"split":           stdlib.SplitFunc,
	"strrev":          stdlib.ReverseFunc,
	"substr":          stdlib.SubstrFunc,
	"title":           stdlib.TitleFunc,
	"trim":            stdlib.TrimFunc,
	"trimprefix":      stdlib.TrimPrefixFunc,
	"trimspace":       stdlib.TrimSpaceFunc,
	"trimsuffix":      stdlib.TrimSuffixFunc,
	"upper":           stdlib.UpperFunc,
	"values":          stdlib.ValuesFunc,
	"zipmap":          stdlib.ZipmapFunc,

	"tobool":     stdlib.MakeToFunc(cty.Bool),
	"tolist":     stdlib.MakeToFunc(cty.List(cty.DynamicPseudoType)),
	"tomap":      stdlib.MakeToFunc(cty.Map(cty.DynamicPseudoType)),
	"tonumber":   stdlib.MakeToFunc(cty.Number),
	"toset":      stdlib.MakeToFunc(cty.Set(cty.DynamicPseudoType)),
	"tostring":   stdlib.MakeToFunc(cty.String),
	"yamldecode": ctyyaml.YAMLDecodeFunc,

	"alltrue":      quantifierFunction(true),
	"anytrue":      quantifierFunction(false),
	"base64encode": encoderFunction(base64.StdEncoding.EncodeToString),
	"endswith":     predicateFunction(strings.HasSuffix),
	"index":        defineFunction(indexOf, cty.List(cty.DynamicPseudoType), cty.DynamicPseudoType),
	"md5":          encoderFunction(func(b []byte) string { return fmt.Sprintf("%x", md5.Sum(b)) }),
	"replace":      defineFunction(replaceString, cty.String, cty.String, cty.String),
	"sha1":         encoderFunction(func(b []byte) string { return fmt.Sprintf("%x", sha1.Sum(b)) }),
	"sha256":       encoderFunction(func(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }),
	"startswith":   predicateFunction(strings.HasPrefix),
	"strcontains":  predicateFunction(strings.Contains),
	"urlencode":    encoderFunction(func(b []byte) string { return url.QueryEscape(string(b)) }),
}

var stringLength = stdlib.StrlenFunc

func defineFunction(impl func([]cty.Value) (cty.Value, error), params ...cty.Type) function.Function {
	spec := &function.Spec{
		Type: function.StaticReturnType(cty.DynamicPseudoType),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) { return impl(args) },
	}
	for _, t := range params {
		spec.Params = append(spec.Params, function.Parameter{Type: t})
	}
	return function.New(spec)
}

func encoderFunction(f func([]byte) string) function.Function {
	return defineFunction(func(args []cty.Value) (cty.Value, error) {
		return cty.StringVal(f([]byte(args[0].AsString()))), nil
	}, cty.String)
}

func predicateFunction(f func(a, b string) bool) function.Function {
	return defineFunction(func(args []cty.Value) (cty.Value, error) {
		return cty.BoolVal(f(args[0].AsString(), args[1].AsString())), nil
	}, cty.String, cty.String)
}

func quantifierFunction(all bool) function.Function {
	return defineFunction(func(args []cty.Value) (cty.Value, error) {
		exception := slices.ContainsFunc(args[0].AsValueSlice(), func(v cty.Value) bool { return v.RawEquals(cty.True) != all })
		return cty.BoolVal(exception != all), nil
	}, cty.List(cty.Bool))
}

func indexOf(args []cty.Value) (cty.Value, error) {
	if i := slices.IndexFunc(args[0].AsValueSlice(), args[1].RawEquals); i >= 0 {
		return cty.NumberIntVal(int64(i)), nil
	}
	return unknown, errors.New("item not found")
}

// replaceString treats a search string between slashes as a regular expression.
func replaceString(args []cty.Value) (cty.Value, error) {
	if search := args[1].AsString(); len(search) > 1 && search[0] == '/' && search[len(search)-1] == '/' {
		return stdlib.RegexReplace(args[0], cty.StringVal(search[1:len(search)-1]), args[2])
	}
	return stdlib.Replace(args[0], args[1], args[2])
}

// invokeFunction converts the arguments to the parameters' types and calls f.
func (s Scope) invokeFunction(f function.Function, args []cty.Value) cty.Value {
	params, converted := f.Params(), make([]cty.Value, len(args))
	for i, arg := range args {
		param := f.VarParam()
		if i < len(params) {
			param = &params[i]
		}
		if param == nil {
			return s.failureValue()
		}
		v, err := convert.Convert(arg, param.Type)
		if err != nil {
			return s.failureValue()
		}
		converted[i] = s.chargeValue(v)
	}
	v, err := f.Call(converted)
	if err != nil {
		return s.failureValue()
	}
	return s.chargeValue(v)
}

var (
	wideVerb  = lazy.Regexp(`%[^a-zA-Z%]*\d{3}`)
	yamlAlias = lazy.Regexp(`(?:^|[\s,:\[{])\*[\w-]`)
	// yamlBlocks matches a line that opens more nested blocks than any real document has, as "- - - x" opens three.
	yamlBlocks = lazy.Regexp(`(?:[-?:][ \t]+){200}`)
)

// aliasesMax limits the aliases of a YAML document, which expand exponentially.
const aliasesMax = 20

// tooCostly reports whether a result could exceed the limits by so much that
// it must not be built in order to be measured.
func tooCostly(name string, args []cty.Value) bool {
	first := stringPattern(args[0])
	switch name {
	case "jsondecode":
		return tfconfig.CheckNesting([]byte(first), ".json").HasErrors()
	case "yamldecode":
		// In YAML, a quotation mark need not start a string. Remove the marks, so that the brackets after them count
		// towards the nesting depth.
		unquoted := strings.ReplaceAll(first, `"`, "")
		deep := tfconfig.CheckNesting([]byte(unquoted), ".json").HasErrors() || yamlBlocks().MatchString(first)
		return deep || strings.Contains(first, "&") && len(yamlAlias().FindAllString(first, aliasesMax+1)) > aliasesMax
	case "replace", "regex", "regexall":
		return len(first)*len(stringPattern(args[len(args)-1])) > 16*textMax
	case "distinct": // distinct takes quadratic time
		return isIterable(args[0]) && args[0].LengthInt() > 1024
	case "format", "formatlist", "join", "setproduct":
		product := 1 + strings.Count(first, "%")
		for _, arg := range args {
			product *= countElements(arg, sizeMax)
			if product > 4*sizeMax {
				return true
			}
		}
		return wideVerb().MatchString(first)
	}
	return false
}
