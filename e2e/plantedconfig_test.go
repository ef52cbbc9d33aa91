//go:build e2e

package e2e

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
)

// This file generates the repository of [TestPlantedSecrets]. The stack app has one cell for each source and format:
// a document with its own secret, a resource that holds the document, and one that has an unmarked copy of the secret.

// The source "upstream" is an output of db that is unknown until its apply, and "shared" one that its plan knows. The stack
// relay passes on the source "relayed" from db, without its mark. The source "compiled" is an output of the CUE
// specification spec, whose sensitivity no HCL declares.
var plantedSources = []string{"variable", "generated", "upstream", "shared", "relayed", "compiled", "data"}

// plantedFormats are HCL templates with the secret and a host, which is harmless.
var plantedFormats = []struct{ name, template string }{
	{name: "bare", template: "SECRET"},
	{name: "json", template: `{"host":"HOST","salt":"SECRET"}`},
	{name: "yaml", template: "directory:\n  host: HOST\n  bindPW: SECRET\n"},
	{name: "env", template: "# settings\nDB_HOST=HOST\nexport APP_KEY=\"SECRET\"\n"},
	{name: "url", template: "postgres://app:SECRET@HOST/app"},
	{name: "pem", template: "-----BEGIN PRIVATE KEY-----\nSECRET\n-----END PRIVATE KEY-----\n"},
	{name: "base64", template: "SECRET"},
}

// plantedLength is that of a line of a PEM block. The other secrets are shorter, and have only lower-case words, so
// that nothing but their source reveals them.
const (
	plantedLength    = 24
	plantedPEMLength = 64
)

type cell struct{ source, format, template string }

func plantedCells() (cells []cell) {
	for _, source := range plantedSources {
		for _, format := range plantedFormats {
			cells = append(cells, cell{source: source, format: format.name, template: format.template})
		}
	}
	return cells
}

func (c cell) name() string { return c.source + "_" + c.format }

func (c cell) host() string { return c.source + "-" + c.format + ".example.com" }

func (c cell) tag(release int) string { return fmt.Sprintf("%s-%s-r%d", c.source, c.format, release) }

func (c cell) length() int {
	if c.format == "pem" {
		return plantedPEMLength
	}
	return plantedLength
}

func (c cell) isGenerated() bool { return c.source == "generated" || c.source == "upstream" }

// isKept reports whether a resource of the root module ignores the cell's rotations. With more such resources, their
// removal would not fit into CI's summary.
func (c cell) isKept() bool {
	isSample := c.format == "bare" || c.format == "env"
	return c.source == "upstream" || isSample && (c.source == "relayed" || c.source == "compiled")
}

// fixedSecret returns the secret of a cell whose source is a file.
func (c cell) fixedSecret(generation int) string {
	var letters []byte
	for i := range c.length() {
		sum := sha256.Sum256(fmt.Append(nil, c.name(), generation, i))
		letters = append(letters, 'a'+sum[0]%26)
	}
	if c.format != "pem" { // three words look like a name
		letters[7] = '-'
		letters[15] = '-'
	}
	return string(letters)
}

func (c cell) fixedDocument(generation int) string {
	text := strings.NewReplacer("HOST\"", c.host()+"\"", "HOST\n", c.host()+"\n", "HOST/", c.host()+"/", "SECRET", c.fixedSecret(generation)).Replace(c.template)
	if c.format == "base64" {
		return base64.StdEncoding.EncodeToString([]byte(text))
	}
	return text
}

// generator returns a random_password, and the expression that makes the cell's document from it.
func (c cell) generator(generation int) (block, document string) {
	block = fmt.Sprintf(`resource "random_password" %q {
  length  = %d
  special = false
  upper   = false
  numeric = false
  keepers = { generation = %d }
}
`, c.name(), c.length(), generation)
	result := "random_password." + c.name() + ".result"
	if c.format == "base64" {
		return block, "base64encode(" + result + ")"
	}
	quoted, _ := json.Marshal(c.fixedDocument(0))
	return block, strings.Replace(string(quoted), c.fixedSecret(0), "${"+result+"}", 1)
}

// A plantedRepository is the repository at one step.
type plantedRepository struct {
	generation int  // of the secrets
	release    int  // of the harmless tags
	epoch      int  // replaces the resources
	file       bool // a file has the copies too, so that deleting it is drift
	fails      bool // a provisioner quotes the secrets, and fails
	blocked    bool // the apply fails before it changes a resource that has a secret
	keeps      bool // a further resource ignores the rotations of each upstream secret
	detached   bool // the resources no longer use the sources
	removed    bool // the resources and their sources are gone
	relays     bool // the repository is that of [TestPlantedRelays]

	origin string // the URL of the repository from which app downloads [plantedModule]
}

const plantedModuleFile = "modules/keeper/main.tf"

// plantedModule keeps the secrets of the source "shared". Once its call is removed, no code says where they came from.
const plantedModule = `variable "document" {}
resource "terraform_data" "kept" {
  input = var.document
  lifecycle { ignore_changes = [input] }
}
`

const plantedBackend = "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"anchor\" {}\n"

func (r plantedRepository) failsToApply() bool { return r.fails || r.blocked }

// readers returns the stacks that end up with the secrets.
func (r plantedRepository) readers() []string {
	if r.relays {
		return relayReaders
	}
	return []string{"app"}
}

// files returns the repository's files. An empty one is to be deleted.
func (r plantedRepository) files() map[string]string {
	if r.relays {
		return r.relayFiles()
	}
	files := map[string]string{"assize.yaml": "tool: tofu\n", ".gitignore": ".terraform*\n*.tfstate*\n.assize-ci\nsettings.txt\n"}
	db := plantedBackend
	spec := "package estate\nimport tofu \"terraform.io/builtin/functions\"\n$output: anchor: (tofu.#upper & {#args: [\"a\"]}).result\n"
	relay := plantedBackend + readState("db")
	app := plantedBackend
	app += fmt.Sprintf("resource \"terraform_data\" \"migration\" {\n  triggers_replace = %[1]t\n  provisioner \"local-exec\" { command = \"! %[1]t\" }\n}\n", r.blocked)
	variables := map[string]string{}
	dbVariables := map[string]string{}
	inJSON := map[string]any{"json_anchor": map[string]any{}} // the resources in JSON syntax
	var secrets, shared []string
	reads := !r.detached && !r.removed
	if reads {
		app += readState("db") + readState("relay") + readState("spec")
	}
	for _, c := range plantedCells() {
		var source, document string
		switch c.source {
		case "variable":
			source = fmt.Sprintf("variable %q { sensitive = true }\n", c.name())
			document = "var." + c.name()
			if reads {
				variables[c.name()] = c.fixedDocument(r.generation)
			}
		case "generated":
			source, document = c.generator(r.generation)
		case "upstream":
			block, value := c.generator(r.generation)
			if !r.removed {
				db += block + fmt.Sprintf("output %q {\n  value     = %s\n  sensitive = true\n}\n", c.name(), value)
			}
			document = "data.terraform_remote_state.db.outputs." + c.name()
		case "shared", "relayed":
			document = "data.terraform_remote_state.db.outputs." + c.name()
			if !r.removed {
				db += fmt.Sprintf("variable %[1]q { sensitive = true }\noutput %[1]q {\n  value     = var.%[1]s\n  sensitive = true\n}\n", c.name())
				dbVariables[c.name()] = c.fixedDocument(r.generation)
			}
			if !r.removed && c.source == "relayed" {
				relay += fmt.Sprintf("output %q { value = %s }\n", c.relayedName(), document)
				document = "data.terraform_remote_state.relay.outputs." + c.relayedName()
			}
		case "compiled":
			document = "data.terraform_remote_state.spec.outputs." + c.name()
			if !r.removed {
				spec += fmt.Sprintf("$output: %s: (tofu.#sensitive & {#args: [%q]}).result\n", c.name(), c.fixedDocument(r.generation))
			}
		case "data":
			files["app/store/"+c.name()] = c.fixedDocument(r.generation)
			source = fmt.Sprintf("data \"local_sensitive_file\" %q { filename = \"store/%s\" }\n", c.name(), c.name())
			document = "data.local_sensitive_file." + c.name() + ".content"
		}
		if reads {
			app += source + r.resources(c, document, c.extract(), inJSON)
			secrets = append(secrets, c.extract())
			if c.source == "shared" {
				shared = append(shared, c.format+" = "+document)
			} else if r.keeps && c.isKept() {
				app += fmt.Sprintf("resource \"terraform_data\" \"%s_kept\" {\n  input = %s\n  lifecycle { ignore_changes = [input] }\n}\n", c.name(), document)
			}
		} else if r.detached {
			app += r.resources(c, `"none"`, `"none"`, inJSON)
		}
	}
	if r.keeps {
		app += fmt.Sprintf("module \"keeper\" {\n  source   = \"git::%s//modules/keeper\"\n  for_each = { %s }\n  document = each.value\n}\n", r.origin, strings.Join(shared, ", "))
	}
	if r.file {
		app += fmt.Sprintf("resource \"local_file\" \"settings\" {\n  filename = \"settings.txt\"\n  content  = nonsensitive(join(\"\\n\", [%s]))\n}\n", strings.Join(secrets, ", "))
	}
	if r.fails {
		app += fmt.Sprintf("resource \"terraform_data\" \"login\" {\n  provisioner \"local-exec\" { command = \"false ${join(\" \", [%s])}\" }\n}\n", strings.Join(secrets, ", "))
	}
	encoded, _ := json.Marshal(variables)
	files["app/secrets.auto.tfvars.json"] = string(encoded)
	encoded, _ = json.Marshal(dbVariables)
	files["db/secrets.auto.tfvars.json"] = string(encoded)
	encoded, _ = json.Marshal(map[string]any{"resource": map[string]any{"terraform_data": inJSON}})
	files["app/copies.tf.json"] = string(encoded)
	files["spec/estate.cue"] = spec
	files[plantedModuleFile] = plantedModule
	files["db/main.tf"] = db
	files["relay/main.tf"] = relay
	files["app/main.tf"] = app
	return files
}

func readState(stack string) string {
	return fmt.Sprintf("data \"terraform_remote_state\" %[1]q {\n  backend = \"local\"\n  config  = { path = \"../%[1]s/terraform.tfstate\" }\n}\n", stack)
}

// relayedName returns the output of relay. Its name must not be that of a sensitive output.
func (c cell) relayedName() string { return "from_db_" + c.format }

// extract returns the expression that takes the secret out of the holder's document.
func (c cell) extract() string {
	document := "terraform_data." + c.name() + ".input.document"
	if c.format == "base64" {
		document = "base64decode(" + document + ")"
	}
	return fmt.Sprintf(`regex("[a-z-]{%d}", %s)`, c.length(), document)
}

// resources returns the holder and the copy. The copy loses its mark, as an attribute does that a provider computes.
// For some formats, the copy is added to inJSON instead.
func (r plantedRepository) resources(c cell, document, secret string, inJSON map[string]any) string {
	const block = "resource \"terraform_data\" %q {\n  triggers_replace = %d\n  input = %s\n  depends_on = [terraform_data.migration]\n}\n"
	holder := fmt.Sprintf(block, c.name(), r.epoch, "{ document = "+document+" }")
	input := fmt.Sprintf("yamlencode({ host = %q, setting = nonsensitive(sensitive(%s)), tag = %q })", c.host(), secret, c.tag(r.release))
	if c.format != "bare" && c.format != "url" {
		return holder + fmt.Sprintf(block, c.name()+"_copy", r.epoch, input)
	}
	inJSON[c.name()+"_copy"] = map[string]any{"triggers_replace": r.epoch, "input": "${" + input + "}", "depends_on": []string{"terraform_data.migration"}}
	return holder
}

// A plantedAction is one step of the repository's history.
type plantedAction struct {
	name       string
	repository plantedRepository
	drifts     bool                // after the apply, the file is deleted and drift is checked
	harmless   func(c cell) string // what a whole view of the plan must show; may be nil
}

var plantedActions = []plantedAction{
	{name: "create", repository: plantedRepository{}},
	{name: "edit", repository: plantedRepository{release: 1}, harmless: func(c cell) string { return c.tag(1) }},
	{name: "rotate", repository: plantedRepository{release: 1, generation: 1}},
	{name: "replace", repository: plantedRepository{release: 2, generation: 1, epoch: 1}, harmless: func(c cell) string { return c.tag(2) }},
	{name: "drift", repository: plantedRepository{release: 2, generation: 1, epoch: 1, file: true}, drifts: true},
	{name: "failed-apply", repository: plantedRepository{release: 2, generation: 2, epoch: 1, fails: true}},
	{name: "failed-stop", repository: plantedRepository{release: 3, generation: 2, epoch: 1, detached: true, blocked: true}},
	{name: "stop-reading", repository: plantedRepository{release: 3, generation: 2, epoch: 1, detached: true}, harmless: func(c cell) string { return c.tag(3) }},
	{name: "create", repository: plantedRepository{release: 3, generation: 3, epoch: 2, keeps: true}},
	{name: "failed-apply", repository: plantedRepository{release: 3, generation: 4, epoch: 2, keeps: true, blocked: true}},
	{name: "resume", repository: plantedRepository{release: 3, generation: 4, epoch: 2, keeps: true}},
	{name: "remove", repository: plantedRepository{generation: 4, removed: true}, harmless: cell.host},
}
