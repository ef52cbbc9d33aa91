package except

import (
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/canonical"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
)

// exceptionFields returns an exception's field names, in documentation order.
func exceptionFields() []string {
	return []string{"rule", "address", "reason", "owner", "expires", "policy", "stacks", "environments", "files"}
}

// Load reads the exceptions of a file, JSON or YAML by its name: a list, or an object with
// exceptions. All errors are reported together, with positions; a file with one mistake has no
// entries at all, because the finding that the author meant to except would otherwise block without
// explanation.
func Load(path string, data []byte) File {
	f := File{Path: path, Digest: canonical.DigestBytes(data)}
	var c strict.Diagnostics
	if root, ok := c.Read(path, data); ok {
		items, _ := c.Items(path, root, "exceptions")
		for i, n := range items.Items {
			r := entryReader{strict.ObjectReader{Diagnostics: &c, File: path, Called: fmt.Sprintf("exception %d", i+1), Start: n}}
			f.Entries = append(f.Entries, r.readEntry())
		}
		c.Sort(0)
	}
	if f.Err = c.Err("correct the file; docs/reference/exceptions.md lists the fields"); f.Err != nil {
		f.Entries = nil
	}
	return f
}

type entryReader struct{ strict.ObjectReader }

func (r *entryReader) readEntry() Entry {
	e := Entry{Exception: api.Exception{At: fmt.Sprintf("%s:%d:%d", r.File, r.Start.Line, r.Start.Column)}}
	if !r.IsObject() {
		return e
	}
	r.Fields(exceptionFields())
	e.Rule = r.readText("rule", "the id of the rule to waive")
	e.Reason = strings.TrimSpace(r.readText("reason", "why the rule is waived"))
	e.Owner = strings.TrimSpace(r.readText("owner", "the responsible person or team"))
	if e.Expires = r.readText("expires", "the last day, such as 2026-12-31"); e.Expires != "" {
		e.until = r.readExpiry(e.Expires)
	}
	if v, ok := r.Got["files"]; ok {
		e.Files = r.files(v)
	}
	if _, ok := r.Got["address"]; !ok && e.Files != nil {
		e.anyAddress = true
	} else if v, ok := r.Need("address", `a glob of addresses, or "" for findings about the whole plan`); ok {
		e.Address = r.readAddress(v)
	}
	if v, ok := r.Got["policy"]; ok {
		e.Policy = r.Prose(v, "policy")
	}
	if v, ok := r.Got["stacks"]; ok {
		e.Stacks = r.readStacks(v)
	}
	if v, ok := r.Got["environments"]; ok {
		e.Environments = r.readEnvironments(v)
	}
	return e
}

func (r *entryReader) readEnvironments(v strict.Node) (globs []string) {
	if v.Kind != strict.List || len(v.Items) == 0 {
		r.Fault(v, "environments must be a list of at least one name, such as [dev]")
		return nil
	}
	for _, item := range v.Items {
		globs = append(globs, r.Prose(item, "an entry of environments"))
	}
	return globs
}

func (r *entryReader) readStacks(v strict.Node) (globs []string) {
	if v.Kind != strict.List || len(v.Items) == 0 {
		r.Fault(v, `stacks must be a list of at least one glob, such as ["infra/**:dev"]`)
		return nil
	}
	for _, item := range v.Items {
		glob := r.Prose(item, "an entry of stacks")
		dir, instance, named := strings.Cut(glob, ":")
		if glob != "" && (!fs.ValidPath(dir) || !doublestar.ValidatePattern(dir) || named && (instance == "" || !doublestar.ValidatePattern(instance))) {
			r.Fault(item, "invalid stack glob %q: must be PATH or PATH:INSTANCE, without ./, ../ or an outer slash", strict.Cut(glob))
		}
		globs = append(globs, glob)
	}
	return globs
}

func (r *entryReader) files(v strict.Node) (globs []string) {
	if v.Kind != strict.List || len(v.Items) == 0 {
		r.Fault(v, `files must be a list of at least one glob, such as ["modules/legacy/*.tf"]`)
		return nil
	}
	for _, item := range v.Items {
		glob := r.Prose(item, "an entry of files")
		if glob != "" && (!fs.ValidPath(glob) || !doublestar.ValidatePattern(glob)) {
			r.Fault(item, "invalid file glob %q: must be a path as in the finding, without ./, ../ or an outer slash", strict.Cut(glob))
		}
		globs = append(globs, glob)
	}
	return globs
}

func (r *entryReader) readText(name, hint string) string {
	v, ok := r.Need(name, hint)
	if !ok {
		return ""
	}
	return r.Prose(v, name)
}

// readAddress reads the address, which may be empty but must be explicit, so that an accidentally
// omitted address selects nothing.
func (r *entryReader) readAddress(v strict.Node) plan.Glob {
	switch {
	case v.Kind != strict.Text:
		r.Fault(v, `address is %s, want a string; "" is for findings about the whole plan`, v.Kind)
	case v.Text != "" && strings.TrimSpace(v.Text) == "":
		r.Fault(v, `address is blank; "" is for findings about the whole plan`)
	}
	return plan.NewGlob(v.Text)
}

// rfc3339 matches a strict RFC 3339 time. time.Parse also accepts a comma, a one-digit hour and
// out-of-range offsets.
var rfc3339 = lazy.Regexp(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[-+]([01]\d|2[0-3]):[0-5]\d)$`)

// readExpiry returns the instant at which an exception expires. A date lasts until the end of that day
// in UTC, regardless of the local time zone.
func (r *entryReader) readExpiry(expires string) time.Time {
	if day, err := time.Parse(time.DateOnly, expires); err == nil {
		return day.AddDate(0, 0, 1)
	}
	moment, err := time.Parse(time.RFC3339, expires)
	if err != nil || !rfc3339().MatchString(expires) {
		r.Fault(r.Got["expires"], "expires %q must be a date such as 2026-12-31 or a time such as 2026-12-31T18:00:00Z", strict.Cut(expires))
	}
	return moment
}
