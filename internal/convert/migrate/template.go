package migrate

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// The errors of this file never quote the input, because any part of it can be a secret.

// A Secret identifies a sensitive value that the source does not return.
type Secret struct {
	Stack        string   `json:"stack,omitempty" yaml:"stack"`
	VariableSet  string   `json:"variable_set,omitempty" yaml:"variable_set"`
	Project      string   `json:"project,omitempty" yaml:"project"` // the project that owns the variable set or notification
	Variable     string   `json:"variable,omitempty" yaml:"variable"`
	Env          string   `json:"env,omitempty" yaml:"env"`
	Notification string   `json:"notification,omitempty" yaml:"notification"`
	SSHKey       string   `json:"ssh_key,omitempty" yaml:"ssh_key"`
	Stacks       []string `json:"stacks,omitempty" yaml:"stacks"` // the stacks that use the SSH key
	HCL          bool     `json:"-" yaml:"-"`
	Description  string   `json:"-" yaml:"-"`
}

// identifyingFields returns the names and values that identify the secret.
func (s Secret) identifyingFields() [][2]string {
	all := [][2]string{{"stack", s.Stack}, {"variable_set", s.VariableSet}, {"project", s.Project},
		{"variable", s.Variable}, {"env", s.Env}, {"notification", s.Notification}, {"ssh_key", s.SSHKey}}
	return slices.DeleteFunc(all, func(field [2]string) bool { return field[1] == "" })
}

func (s Secret) String() string {
	var parts []string
	for _, field := range s.identifyingFields() {
		parts = append(parts, strings.NewReplacer("_", " ", "ssh", "SSH").Replace(field[0])+" "+field[1])
	}
	return strings.Join(parts, ", ")
}

func (s Secret) isValid() bool {
	var names []string
	for _, field := range s.identifyingFields() {
		names = append(names, field[0])
	}
	return (len(s.Stacks) == 0 || s.SSHKey != "") && slices.Contains([]string{"stack variable", "stack env", "stack notification", "project notification", "ssh_key",
		"variable_set variable", "variable_set env", "variable_set project variable", "variable_set project env"}, strings.Join(names, " "))
}

// A Template is a file of secrets, with the values that have been filled in.
type Template struct {
	Organisation string
	Entries      []Entry
	PullRequests bool // the plans of unapproved pull requests get the loaded values
}

// An Entry is one secret in a template. Its value is "" until the user fills it in.
type Entry struct {
	Secret
	value func() string // a function, so that formatting an Entry with %v never shows the secret
}

const templateMax = 16 << 20 // the limit on the size of a template file, in bytes

const templateHeader = `# Sensitive values that the source does not return. Fill them in, run
#
#     assize migrate secrets FILE
#
# and delete this file. Never commit it. Entries that are left empty are skipped.
# Put each value between the single quotes, and double any single quote in it.
# For several lines, write "value: |" and indent them by six spaces below it.
`

func renderTemplate(organisation string, secrets []Secret) []byte {
	return fmt.Appendf(nil, "%s\norganisation: %q\nsecrets:\n%s", templateHeader, organisation, renderEntries(secrets))
}

func renderEntries(secrets []Secret) []byte {
	var b bytes.Buffer
	for _, s := range secrets {
		indent := "\n  - "
		for _, field := range s.identifyingFields() {
			fmt.Fprintf(&b, "%s%s: %q\n", indent, field[0], field[1])
			indent = "    "
		}
		if len(s.Stacks) > 0 {
			b.WriteString("    stacks:\n")
		}
		for _, stack := range s.Stacks {
			fmt.Fprintf(&b, "      - %q\n", stack)
		}
		if s.Description != "" {
			fmt.Fprintf(&b, "    # %s\n", strconv.Quote(s.Description))
		}
		if s.HCL {
			b.WriteString("    # The value is an HCL expression.\n")
		}
		if s.Notification != "" {
			b.WriteString("    # The token that signs its requests. Leave it empty if there is none, or to keep one that you have loaded.\n")
		}
		b.WriteString("    value: ''\n")
	}
	return b.Bytes()
}

const templatesMax = 100

// WriteTemplate returns the path of a template that lists all the secrets. It adds entries to an existing file only if
// the file has no values. If a file with values lacks an entry, it writes a new file such as NAME-2.yaml.
func WriteTemplate(path, organisation string, secrets []Secret) (string, error) {
	extension := filepath.Ext(path)
	stem := strings.TrimSuffix(path, extension)
	for n := 2; n <= templatesMax; n++ {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_, err = file.Write(renderTemplate(organisation, secrets))
			err = errors.Join(err, file.Close())
		}
		switch {
		case err == nil:
			return path, nil
		case !errors.Is(err, fs.ErrExist):
			return "", problem.New(api.Invalid, "cannot write the template of sensitive values: %w", err).WithHint("run the command again with another --secrets-file")
		case completeTemplate(path, organisation, secrets):
			return path, nil
		}
		path = fmt.Sprintf("%s-%d%s", stem, n, extension)
	}
	return "", problem.New(api.Conflict, "there are too many templates named %s", stem).WithHint("delete those that you have loaded")
}

// completeTemplate reports whether an existing template file has an entry for every secret. If no value has been filled
// in yet, it first appends the missing entries.
func completeTemplate(path, organisation string, secrets []Secret) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var text bytes.Buffer
	t, err := ReadTemplate(path, io.TeeReader(file, &text))
	if err != nil || t.Organisation != organisation {
		return false
	}
	have, blank := map[string][]string{}, true
	for _, entry := range t.Entries {
		have[entry.String()], blank = entry.Stacks, blank && entry.value() == ""
	}
	added := renderEntries(slices.DeleteFunc(slices.Clone(secrets), func(s Secret) bool {
		stacks, ok := have[s.String()]
		return ok && slices.Equal(stacks, s.Stacks)
	}))
	if len(added) == 0 {
		return true
	}
	if _, err := ReadTemplate(path, io.MultiReader(&text, bytes.NewReader(added))); err != nil || !blank {
		return false
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return false
	}
	_, err = out.Write(added)
	return errors.Join(err, out.Close()) == nil
}

var errorLine = lazy.Regexp(`line (\d+):`)

// ReadTemplate reads and checks a whole template. name is for errors.
func ReadTemplate(name string, r io.Reader) (Template, error) {
	text, err := io.ReadAll(io.LimitReader(r, templateMax+1))
	if err != nil {
		return Template{}, problem.New(api.Invalid, "cannot read %s: %w", name, err)
	}
	if len(text) > templateMax {
		return Template{}, problem.New(api.TooLarge, "%s exceeds %d MiB", name, templateMax>>20).WithHint("split it into several files")
	}
	if text, err = textfile.ToUTF8(text); err != nil {
		return Template{}, problem.New(api.Invalid, "%s is not valid text", name).WithHint("save it as UTF-8")
	}
	// Normalise line endings. YAML also ends a line at a lone CR, and isVerbatim must number the lines as YAML does.
	text = []byte(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)))
	var doc struct {
		Organisation string
		Secrets      []struct {
			Secret `yaml:",inline"`
			Value  yaml.Node
		}
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&doc); err != nil || doc.Organisation == "" || !errors.Is(decoder.Decode(new(yaml.Node)), io.EOF) {
		if line := errorLine().FindStringSubmatch(fmt.Sprint(err)); line != nil {
			name += ", line " + line[1]
		}
		return Template{}, problem.New(api.Invalid, "%s: not a valid template of sensitive values", name).
			WithHint("change only the values in the file that assize migrate wrote; put each in single quotes, and double any single quote in it")
	}
	t, seen := Template{Organisation: doc.Organisation}, map[string]bool{}
	lines := strings.Split(string(text), "\n")
	for i, entry := range doc.Secrets {
		if !entry.isValid() || seen[entry.String()] {
			return Template{}, problem.New(api.Invalid, "%s: entry %d is a duplicate, or does not name one variable, notification or SSH key", name, i+1).
				WithHint("change only the values in the file that assize migrate wrote")
		}
		seen[entry.String()] = true
		if !isVerbatim(entry.Value, lines) {
			return Template{}, problem.New(api.Invalid, "%s, line %d: the value must be in quotes on one line, or a block after |", name, entry.Value.Line).
				WithHint("write value: 'TEXT', and double any single quote in it")
		}
		t.Entries = append(t.Entries, Entry{Secret: entry.Secret, value: func() string { return entry.Value.Value }})
	}
	return t, nil
}

// isVerbatim reports whether YAML reads a value as it is written. Without quotes it drops
// whatever follows " #", and within them it joins lines, which would break a private key.
func isVerbatim(value yaml.Node, lines []string) bool {
	switch {
	case value.IsZero():
		return true
	case value.Kind != yaml.ScalarNode || value.Anchor != "":
		return false
	case value.Style == yaml.SingleQuotedStyle || value.Style == yaml.DoubleQuotedStyle:
		var line yaml.Node // the line parses on its own only if it contains the closing quote
		return value.Line <= len(lines) && yaml.Unmarshal([]byte(lines[value.Line-1]), &line) == nil
	}
	return value.Style == yaml.LiteralStyle || value.Style == 0 && value.Value == ""
}
