package regoengine

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/topdown"
	"github.com/open-policy-agent/opa/v1/types"
	"github.com/open-policy-agent/opa/v1/util"
	"github.com/pelletier/go-toml/v2"
	"github.com/tmccombs/hcl2json/convert"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// conftest's own built-ins. The two that read files work in tests only.
const (
	parseConfig   = "parse_config"
	parseFileName = "parse_config_file"
	parseCombined = "parse_combined_config_files"
)

// configParsers returns conftest's parser built-ins, reading from files.
func configParsers(files []policy.File) map[string]*topdown.Builtin {
	parsers := map[string]*topdown.Builtin{}
	add := func(name string, params []types.Type, parse func(dir string, args []string) (any, error)) {
		call := func(ctx topdown.BuiltinContext, operands []*ast.Term, yield func(*ast.Term) error) error {
			args, err := stringOperands(operands[:len(params)])
			var doc any
			if err == nil {
				doc, err = parse(path.Dir(ctx.Location.File), args)
			}
			var value ast.Value
			if err == nil {
				value, err = ast.InterfaceToValue(doc)
			}
			if err != nil {
				return &topdown.Error{Code: topdown.BuiltinErr, Message: name + ": " + err.Error(), Location: ctx.Location}
			}
			return yield(ast.NewTerm(value))
		}
		parsers[name] = &topdown.Builtin{Decl: &ast.Builtin{Name: name, Decl: types.NewFunction(params, types.A)}, Func: call}
	}
	add(parseConfig, types.Args(types.S, types.S), func(_ string, args []string) (any, error) {
		return parseAs(args[0], []byte(args[1]))
	})
	add(parseFileName, types.Args(types.S), func(dir string, args []string) (any, error) {
		return parseMock(files, path.Join(dir, args[0]))
	})
	add(parseCombined, types.Args(types.NewArray(nil, types.S)), func(dir string, names []string) (any, error) {
		combined := []any{}
		for _, name := range dedupeNames(names) {
			doc, err := parseMock(files, path.Join(dir, name))
			if err != nil {
				return nil, err
			}
			combined = append(combined, map[string]any{"path": path.Join(dir, name), "contents": doc})
		}
		return combined, nil
	})
	return parsers
}

// stringOperands returns operands that are strings, or one non-empty array of them.
func stringOperands(operands []*ast.Term) (args []string, err error) {
	list, ok := operands[0].Value.(*ast.Array)
	if !ok || len(operands) > 1 {
		list = ast.NewArray(operands...)
	}
	if err := ast.As(list, &args); err != nil || len(args) == 0 {
		return nil, errors.New("operands must be strings")
	}
	return args, nil
}

func parseMock(files []policy.File, name string) (any, error) {
	i := slices.IndexFunc(files, func(f policy.File) bool { return f.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("%s not found; tests can read the JSON, YAML, TOML and HCL files in the policy's folder", name)
	}
	return parseAs(strings.ToLower(strings.TrimPrefix(path.Ext(name), ".")), files[i].Data)
}

// parseAs parses text by conftest's parser name or a file extension.
func parseAs(format string, text []byte) (doc any, err error) {
	if text, err = textfile.ToUTF8(text); err != nil {
		return nil, err
	}
	switch format {
	case "json":
		err = util.UnmarshalJSON(text, &doc)
	case "toml":
		err = toml.Unmarshal(text, &doc)
	case "hcl2", "hcl", "tf", "tfvars":
		if text, err = convert.Bytes(text, "", convert.Options{}); err == nil {
			err = util.UnmarshalJSON(text, &doc)
		}
	case "yaml", "yml":
		return parseLegacyYAML(text)
	default:
		err = fmt.Errorf("unsupported parser %q: must be json, yaml, toml or hcl2", format)
	}
	return doc, err
}

// parseLegacyYAML follows conftest's input parser: YAML 1.1, and a list for
// several documents.
func parseLegacyYAML(text []byte) (any, error) {
	texts, _, err := rewriteLegacyBooleans(policy.File{Data: text})
	if err != nil || len(texts) == 0 {
		return nil, err
	}
	docs := make([]any, len(texts))
	for i, text := range texts {
		if err := util.Unmarshal(text, &docs[i]); err != nil {
			return nil, err
		}
	}
	if len(docs) == 1 {
		return docs[0], nil
	}
	return docs, nil
}
