package convert

import (
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// cueField formats name as a CUE label.
func cueField(name string) string {
	if ast.IsValidIdent(name) && !strings.HasPrefix(name, "_") && !strings.HasPrefix(name, "#") && !token.Lookup(name).IsKeyword() {
		return name
	}
	return literal.String.Quote(name)
}

// cueQuoted returns s as a CUE string literal, raw if that is easier to read.
func cueQuoted(s string) string {
	plain := literal.String.Quote(s)
	if strings.Contains(plain, `\"`) {
		raw := `#"` + s + `"#`
		if back, err := literal.Unquote(raw); err == nil && back == s {
			return raw
		}
	}
	return plain
}

// cueInner escapes s for use inside a CUE string literal.
func cueInner(s string) string {
	quoted := literal.String.Quote(s)
	return quoted[1 : len(quoted)-1]
}

// cueList formats a CUE list, on one line if it is short.
func cueList(elements []string) string {
	if len(strings.Join(elements, ", ")) < 80 && !strings.Contains(strings.Join(elements, ""), "\n") {
		return "[" + strings.Join(elements, ", ") + "]"
	}
	return "[\n" + strings.Join(elements, ",\n") + ",\n]"
}

// cueStruct formats a CUE struct, on one line if it is short.
func cueStruct(fields []string) string {
	if len(fields) < 4 && len(strings.Join(fields, ", ")) < 80 && !strings.Contains(strings.Join(fields, ""), "\n") {
		return "{" + strings.Join(fields, ", ") + "}"
	}
	return "{\n" + strings.Join(fields, "\n") + "\n}"
}
