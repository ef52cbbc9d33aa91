package planjson

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Hint explains how to create a readable plan.
const Hint = "create the plan JSON with: tofu plan -out=plan.out, then tofu show -json plan.out > plan.json"

var (
	hclText  = lazy.Regexp(`(?m)^\s*(terraform|resource|data|variable|output|module|provider|locals|moved|removed|import|check|ephemeral)\b[^\n:]*\{|\A\s*[\w-]+\s*=`)
	yamlText = lazy.Regexp(`\A(#[^\n]*\n|\s)*(---|[\w.-]+:(\s|$)|- )`)
)

// refuseText rejects input that is not a JSON object and names its actual format, since each
// mistake has its own fix.
func refuseText(raw []byte) error {
	text := bytes.TrimLeft(raw, " \t\r\n")
	refusal := func(message string) *problem.Error { return problem.New(api.Invalid, "%s", message).WithHint(Hint) }
	switch {
	case len(raw) == 0:
		return refusal("the plan is empty: the command that should have written it may have stopped early")
	case len(text) == 0:
		return refusal("the plan contains only white space")
	case bytes.IndexByte(raw[:min(2, len(raw))], 0) >= 0:
		return refusal("the plan is not UTF-8, or UTF-16 with a byte-order mark").WithHint("save it as UTF-8")
	case bytes.HasPrefix(raw, []byte("PK\x03\x04")):
		return refusal("this is a saved plan file, not the plan's JSON").
			WithHint("pass it with --show FILE, or convert it with: tofu show -json plan.out > plan.json")
	case text[0] == '{':
		return nil
	case jsontext.Value(text).IsValid():
		return refusal("invalid plan: the JSON value is not an object")
	case bytes.Contains(text, []byte("\n{\"format_version\"")):
		return refusal("the plan has other output before its JSON").
			WithHint("see the first lines of the file: fix the warning that the tool printed, or redirect without 2>&1")
	case hclText().Match(text):
		return refusal("this is HCL configuration, not a plan")
	case yamlText().Match(text):
		return refusal("this is YAML, not a plan")
	default:
		return refusal("invalid plan: the file is not JSON")
	}
}

// refuseEarly rejects input by a key just read, before the rest fails to parse: a run's JSON log,
// or another format version. Both tools promise that minor versions are compatible.
func refuseEarly(key, format string) error {
	major, _, _ := strings.Cut(format, ".")
	switch {
	case key == "@level", key == "@message":
		return problem.New(api.Invalid, "this is the log that plan -json prints, not the plan").WithHint(Hint)
	case key == "format_version" && major != "" && major != "0" && major != "1":
		return problem.New(api.Invalid, "the plan has format version %q; only major versions 0 and 1 are supported", format).
			WithHint("use a newer assize, or an older tool for the plan")
	}
	return nil
}

// refuseKind rejects a document whose top-level keys show that it is not a usable plan. A state has no
// changes, so every rule would pass it.
func refuseKind(seen map[string]bool, errored bool) error {
	isPlan := seen["resource_changes"] || seen["planned_values"]
	for _, key := range []string{"configuration", "output_changes", "prior_state", "resource_drift", "deferred_changes", "action_invocations"} {
		isPlan = isPlan || seen[key] && !seen["values"]
	}
	switch {
	case isPlan && errored:
		return problem.New(api.Invalid, `the plan errored ("errored": true) and cannot be checked`).
			WithHint("fix the reported errors, then plan again")
	case isPlan:
		return nil
	case seen["lineage"], seen["serial"]:
		return problem.New(api.Invalid, "this is a state file, not a plan").WithHint(Hint)
	case seen["encrypted_data"]:
		return problem.New(api.Invalid, "the plan is encrypted").
			WithHint("convert it in its directory, with the key's variables set: tofu show -json FILE > plan.json; for a plan that Assize saved, name the stack instead")
	case seen["values"]:
		return problem.New(api.Invalid, "this is state from show -json without a plan file, not a plan").WithHint(Hint)
	default:
		return problem.New(api.Invalid, "invalid plan: it has neither resource_changes nor planned_values").
			WithHint(Hint)
	}
}

// explainSyntaxError turns a syntax error into a problem. The decoder's own text is not used, because it
// quotes the input.
func explainSyntaxError(raw []byte, err error) error {
	var known *problem.Error
	var shape *jsonv2.SemanticError
	var syntax *jsontext.SyntacticError
	switch {
	case errors.As(err, &known):
		return known
	case errors.Is(err, jsontext.ErrDuplicateName) && errors.As(err, &syntax):
		return problem.New(api.Invalid, "the plan has duplicate key %q", syntax.JSONPointer).
			WithHint("the file may have been edited; %s", Hint)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return problem.New(api.Invalid, "the plan is truncated at offset %d", len(raw)).
			WithHint("the command that wrote it may have been stopped, or the disk may be full; %s", Hint)
	case invalidUTF8(raw) >= 0:
		return problem.New(api.Invalid, "the plan is not valid UTF-8 at offset %d", invalidUTF8(raw)).WithHint(Hint)
	case errors.As(err, &syntax) && syntax.Err != nil && syntax.Err.Error() == "exceeded max depth":
		// Match the message, because the JSON library exports no error value for this case.
		return problem.New(api.Invalid, "the plan is nested too deeply at offset %d", syntax.ByteOffset).
			WithHint("the file may have been edited; %s", Hint)
	case errors.As(err, &syntax):
		return problem.New(api.Invalid, "the plan is not valid JSON at offset %d", syntax.ByteOffset).WithHint(Hint)
	case errors.As(err, &shape):
		return problem.New(api.Invalid, "the plan is malformed at %q: unexpected %s", shape.JSONPointer, shape.JSONKind).WithHint(Hint)
	default:
		return problem.New(api.Invalid, "the plan cannot be read").WithHint(Hint)
	}
}

// invalidUTF8 returns the offset of the first invalid UTF-8 byte, or -1.
func invalidUTF8(raw []byte) int {
	for i := 0; i < len(raw); {
		r, size := utf8.DecodeRune(raw[i:])
		if r == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
	return -1
}
