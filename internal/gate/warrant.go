package gate

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/composition"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Issue issues the warrant of a plan. It issues none if a policy failed hard or errored, so a refused
// plan never has one. stackDir is the stack's path, as in [Facts]. A plan made against planned
// upstream outputs names those stacks: it is conditional, and its warrant permits no apply
// (docs/concepts/warrant.md#files).
func Issue(run string, b api.Binding, stackDir string, verdicts []api.Verdict, s api.Summary, created time.Time, upstream ...string) (api.Warrant, error) {
	w := api.Warrant{
		Format: api.WarrantFormat, Run: run, Created: created.UTC().Format(time.RFC3339),
		Binding: b, Upstream: append([]string{}, upstream...), Place: stackDir, Verdicts: append([]api.Verdict{}, verdicts...), Summary: s,
	}
	if len(verdicts) > 0 {
		c, err := composition.New(verdicts)
		if err != nil {
			return api.Warrant{}, err
		}
		w.Composition = &c
	}
	if err := validateContent(w); err != nil {
		return api.Warrant{}, err
	}
	checksum, err := warrantDigest(w)
	if err != nil {
		return api.Warrant{}, err
	}
	w.Seal = checksum
	return w, nil
}

// OmitMessages returns the warrant without the free text of its verdicts, which may quote a plan's values.
// The composition still binds that text, as it does the findings.
func OmitMessages(w api.Warrant) (_ api.Warrant, err error) {
	w.Verdicts = slices.Clone(w.Verdicts)
	for i := range w.Verdicts {
		w.Verdicts[i].Notes = []string{}
		w.Verdicts[i].Error = ""
	}
	w.Seal, err = warrantDigest(w)
	return w, err
}

// Encode serialises a warrant.
func Encode(w api.Warrant) ([]byte, error) { return encodeJSON("the warrant", w) }

func encodeJSON(what string, v any) ([]byte, error) {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return nil, problem.New(api.Internal, "%s cannot be written: %w", what, err)
	}
	return append(text, '\n'), nil
}

// Open reads a warrant and refuses one that this build does not understand in full, or whose
// checksum does not match (docs/concepts/warrant.md#files).
func Open(data []byte) (api.Warrant, error) {
	var w api.Warrant
	if err := decodeStrict(data, &w); err != nil {
		return api.Warrant{}, damagedError("the warrant cannot be read: %w", err)
	}
	if err := verifyChecksum(w); err != nil {
		return api.Warrant{}, err
	}
	return w, nil
}

// decodeStrict reads exactly one JSON value without unknown fields.
func decodeStrict(data []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return err
	}
	// Trailing data would make the document ambiguous.
	if _, err := dec.Token(); err == nil {
		return errors.New("unexpected data after the JSON value")
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// oldestFormat is the first warrant format that can be opened.
const oldestFormat = 3

// CheckSaved refuses a checkout's plan that was saved without an address. Its warrant opens, but binds too few inputs.
func CheckSaved(b api.Binding) []problem.Notice {
	if len(b.Address) > 0 {
		return nil
	}
	return []problem.Notice{newRefusal("warrant", "the plan was made by an earlier release, which did not record all its inputs", replan())}
}

// verifyChecksum rejects a warrant that does not match its checksum.
func verifyChecksum(w api.Warrant) error {
	if w.Format < oldestFormat || w.Format > api.WarrantFormat {
		return damagedError("the warrant has format %d; this version reads %d", w.Format, api.WarrantFormat)
	}
	checksum, err := warrantDigest(w)
	if err != nil {
		return err
	}
	if w.Seal != checksum {
		return damagedError("the warrant's checksum does not match: it has been changed or damaged")
	}
	return validateContent(w)
}

// validateContent rejects invalid warrant content, regardless of the checksum.
func validateContent(w api.Warrant) error {
	b := w.Binding
	// The lock file and the state may not exist yet; all other digests are required.
	for _, d := range []string{b.Plan, b.Document, b.Configuration, b.Variables, b.Backend, b.Settings, b.Tool.Name, b.Tool.Version, b.Tool.Digest, b.Workspace} {
		if d == "" {
			return damagedError("the warrant is missing an input digest")
		}
	}
	// The time, tool and workspace are displayed before any comparison, so a forged warrant must not inject terminal
	// sequences through them.
	if _, err := time.Parse(time.RFC3339, w.Created); err != nil || !isPlainName(b.Tool.Name) || !isPlainName(b.Tool.Version) || !isPlainName(b.Workspace) {
		return damagedError("the warrant has an invalid time, tool or workspace")
	}
	if k := b.Provenance.Kind; k != api.ManualRun && k != api.TrackedRun {
		return damagedError("the warrant has run kind %q, which is never applied", k)
	}
	for _, v := range w.Verdicts {
		if v.Input != b.Document {
			return damagedError("the warrant has a verdict for a different plan")
		}
	}
	if !runID().MatchString(w.Run) {
		return damagedError("the warrant has an invalid run ID")
	}
	return validateVerdicts(w)
}

var runID = lazy.Regexp(`^run_[0-9a-f]{32}$`)

// validateVerdicts rejects verdicts that contradict the composition, or that no override could let pass.
func validateVerdicts(w api.Warrant) error {
	if len(w.Verdicts) == 0 {
		if w.Composition != nil {
			return damagedError("the warrant has results but no verdict")
		}
		return nil
	}
	if s := policy.Strongest(w.Verdicts); s != api.StandsPassed && s != api.StandsSoftFailed {
		return damagedError("the warrant names a policy that did not pass")
	}
	if w.Composition == nil || !composition.Matches(*w.Composition, w.Verdicts) {
		return damagedError("the warrant's results do not match its verdicts")
	}
	return nil
}

// isPlainName reports whether a version or workspace name is allowed by both tools, as far as safe
// display requires.
func isPlainName(name string) bool {
	return !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
}

// warrantDigest returns the digest of a warrant without its checksum.
func warrantDigest(w api.Warrant) (string, error) {
	return canonical.Digest(struct {
		api.Warrant
		Seal string `json:"seal,omitempty"` // shadows the embedded Seal field, so that the digest omits it
	}{Warrant: w})
}

func damagedError(format string, args ...any) *problem.Error {
	return problem.New(api.Stale, format, args...).WithAction(problem.Plan.Action().Between("", " makes a new plan and its warrant"))
}
