package runner_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/state/statediff"
)

// No guess takes these texts for secrets, and no list of forms takes them for harmless.
const (
	outdatedSecret = "Blue moon 4 ever"
	presentSecret  = "Red sky @ night"
	unrelatedText  = "Not from another stack"
	writtenText    = "Written by the change"
)

// An outdatedCase is a change to a stack whose object x.kept has an earlier value of an output of db.
type outdatedCase struct {
	place   string // of the object's block: root, local or downloaded
	edit    string
	output  string // login is sensitive, and region is not
	hasBase bool   // the code before the change is known
	retried bool   // an earlier apply of the change has failed, after it dropped the read from the state
}

// TestOutdatedSecrets crosses the ways in which a change can drop an outdated secret with the facts that a run may lack.
func TestOutdatedSecrets(t *testing.T) {
	t.Parallel()
	for _, c := range outdatedCases() {
		p := c.plan(t)
		hidden := p.HasSecret(outdatedSecret)
		if c.output == "login" && !hidden {
			t.Errorf("%+v shows the secret", c)
		}
		if c.output == "region" && c.isExplained() && hidden {
			t.Errorf("%+v hides the value of an ordinary output", c)
		}
		for _, text := range []string{unrelatedText, writtenText, "Key of the object", "db.example.com"} {
			if p.HasSecret(text) {
				t.Errorf("%+v hides %q", c, text)
			}
		}
		if p.WithoutGuesses().HasSecret(outdatedSecret) {
			t.Errorf("%+v: a policy would see the mask", c)
		}
	}
}

func outdatedCases() (cases []outdatedCase) {
	for _, place := range []string{"root", "local", "downloaded"} {
		for _, edit := range []string{"count to zero", "remove the block", "remove everything", "stop reading", "switch the read off"} {
			for _, output := range []string{"login", "region"} {
				for _, hasBase := range []bool{false, true} {
					c := outdatedCase{place: place, edit: edit, output: output, hasBase: hasBase}
					cases = append(cases, c)
					if c.retried = true; c.stopsReading() {
						cases = append(cases, c)
					}
				}
			}
		}
	}
	return cases
}

func (c outdatedCase) stopsReading() bool {
	return c.edit != "count to zero" && c.edit != "remove the block"
}

func (c outdatedCase) updates() bool {
	return c.edit == "stop reading" || c.edit == "switch the read off"
}

// isExplained reports whether the run can tell which output the object has.
func (c outdatedCase) isExplained() bool {
	return !c.retried && (c.hasBase || c.edit == "count to zero" || c.edit == "switch the read off")
}

// code returns the files of the stack, with its downloaded module, after an edit.
func (c outdatedCase) code(edit string) map[string]string {
	read := `data "terraform_remote_state" "db" { count = var.reads }` + "\n"
	value := "try(data.terraform_remote_state.db[0].outputs." + c.output + `, "none")`
	if edit == "stop reading" || edit == "remove everything" {
		read = ""
		value = `"none"`
	}
	block := func(value string) string {
		if strings.HasPrefix(edit, "remove") {
			return ""
		}
		return fmt.Sprintf("resource \"x\" \"kept\" {\n count = var.objects\n run = %s\n}\n", value)
	}
	if c.place == "root" {
		return map[string]string{"main.tf": read + block(value)}
	}
	if edit == "remove everything" {
		return map[string]string{"main.tf": "", "m/main.tf": ""}
	}

	source := "./m"
	if c.place == "downloaded" {
		source = fmt.Sprintf("example.com/acme/m/x?ref=%t", edit == "remove the block")
	}
	return map[string]string{
		"main.tf":                 read + fmt.Sprintf("module \"m\" {\n source = %q\n v = %s\n}\n", source, value),
		"m/main.tf":               block("var.v"),
		".d/modules/modules.json": `{"Modules":[{"Key":"m","Dir":"m"}]}`,
	}
}

func (c outdatedCase) plan(t *testing.T) *plan.Plan {
	dir := t.TempDir()
	for name, text := range c.code(c.edit) {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	former := map[string][]byte{}
	for name, text := range c.code("") {
		if c.hasBase && (name == "main.tf" || c.place == "local") {
			former[filepath.Join(dir, name)] = []byte(text)
		}
	}

	stored, err := statediff.ReadSecrets(c.state())
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Decode(c.document())
	if err != nil {
		t.Fatal(err)
	}
	derivations := rootmodule.Derivations(dir, filepath.Join(dir, ".d"), "tofu", former, rootmodule.Reads{Stored: stored.Provenance})
	return p.WithOutside(plan.Outside{Readings: stored.Readings, Derivations: derivations}, func() secret.Declarations {
		return secret.Declarations{Sensitive: []string{"login"}}
	})
}

func (c outdatedCase) module() string {
	if c.place == "root" {
		return ""
	}
	return `module.m["a"]`
}

func (c outdatedCase) state() []byte {
	read := fmt.Sprintf(`{"mode":"data","type":"terraform_remote_state","name":"db",
		"instances":[{"index_key":0,"attributes":{"outputs":{"login":%q,"region":"north"}}}]},`, presentSecret)
	if c.retried {
		read = ""
	}
	return fmt.Appendf(nil, `{"version":4,"resources":[%s
		{"module":%[2]q,"mode":"managed","type":"x","name":"kept","instances":[{"index_key":0,"dependencies":["data.terraform_remote_state.db"]}]},
		{"module":%[2]q,"mode":"managed","type":"x","name":"unrelated","instances":[{"dependencies":["x.other"]}]}]}`, read, c.module())
}

func (c outdatedCase) document() []byte {
	type object = map[string]any
	change := func(name, action string, before, after any) object {
		address := strings.TrimPrefix(c.module()+".x."+name, ".")
		return object{"address": address, "mode": "managed", "type": "x", "name": name, "change": object{"actions": []string{action}, "before": before, "after": after}}
	}
	old := object{"id": "Key of the object", "run": object{"login": outdatedSecret, "note": writtenText, "host": "db.example.com"}}
	kept := change("kept[0]", "delete", old, nil)
	if c.updates() {
		kept = change("kept[0]", "update", old, object{"id": old["id"], "run": "none"})
	}
	text, _ := json.Marshal(object{"format_version": "1.2", "terraform_version": "1.12.6", "planned_values": object{}, "resource_changes": []any{
		kept,
		change("unrelated", "delete", object{"run": unrelatedText}, nil),
		change("new", "create", nil, object{"run": writtenText}),
	}})
	return text
}
