//go:build e2e

package estate

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

var record = flag.Bool("record", false, "record the plans and the schema in testdata/estate again, instead of running the month")

// A recorder makes plans with the bare tool.
type recorder struct {
	shell
	cloud     *cloud            // nil for the platform
	addresses *strings.Replacer // replaces the addresses of the test's servers in a plan
}

func TestRecord(t *testing.T) {
	if !*record {
		return
	}
	c := startCloud(t)
	addresses := strings.NewReplacer(c.endpoint, "https://queue.amazonaws.com") // moto builds the URLs of queues from its own
	newRecorder := func() recorder { return recorder{newToolShell(t, c, estatetest.Checkout(t)), c, addresses} }
	network, data, app, prod := newRecorder(), newRecorder(), newRecorder(), newRecorder()

	// An apply mostly waits, so a stack's other plans are made while the next stack is created.
	// None of them is applied, so each has the first refresh of its state.
	var lanes sync.WaitGroup
	defer lanes.Wait()
	lanes.Go(func() { t.Run("prod", prod.recordProd) })
	network.create(t, "network-create")
	lanes.Go(func() { t.Run("network", network.recordNetwork) })
	data.create(t, "data-create")
	lanes.Go(func() { t.Run("data", data.recordData) })
	app.create(t, "app-create")
	app.recordPlans(t, "app-untouched", "app-image", "app-own-arn", "app-take-queue", "app-release", "app-tag-1", "app-tag-2")

	lanes.Wait()
	sources := data.run(t, "sh", "-c", "cat modules/*/*.tf live/*/*/*.tf").stdout
	recordSchema(t, estatetest.SchemaFile(t), sources, data.in(estatetest.Data), app.in(estatetest.App)) // between them, they use every provider
}

func (r recorder) create(t *testing.T, name string) {
	r.recordPlans(t, name)
	r.in(estatetest.Find(t, name).Stack).run(t, "tofu", "apply", "-no-color", "-parallelism=30", "saved.tfplan")
}

func (r recorder) recordNetwork(t *testing.T) {
	r.recordPlans(t, "network-untouched", "network-tag", "network-add-group", "network-add-group-ssh")
	r.cloud.tagVPC(t)
	r.recordPlans(t, "network-console-edit")
}

func (r recorder) recordData(t *testing.T) {
	r.recordPlans(t, "data-untouched", "data-tag-1", "data-tag-2", "data-destroy-database-1", "data-destroy-database-2", "data-drop-queue")

	rotated := recorder{r.with("TF_VAR_database_password=" + estatetest.RotatedPassword), r.cloud, r.addresses}
	rotated.recordPlans(t, "data-rotate-password")

	r.cloud.scaleTable(t)
	r.recordPlans(t, "data-autoscaled")

	r.cloud.slowQueue(t)
	r.cloud.resizeDatabase(t)
	r.recordPlans(t, "data-console-edit", "data-destroy-database-resized")
}

func (r recorder) recordProd(t *testing.T) {
	deploy(t, r.shell, estatetest.ProdNetwork, estatetest.ProdData)
	r.recordPlans(t, "prod-data-add-queue")
}

// deploy applies stacks with the bare tool.
func deploy(t *testing.T, tool shell, stacks ...string) {
	for _, stack := range stacks {
		tool.in(stack).run(t, "tofu", "init", "-no-color")
		tool.in(stack).run(t, "tofu", "apply", "-no-color", "-parallelism=30", "-auto-approve")
	}
}

func (r recorder) recordPlans(t *testing.T, names ...string) {
	for _, name := range names {
		recording := estatetest.Find(t, name)
		r.restoreSources(t)
		estatetest.Apply(t, r.dir, recording.Edits...)

		stack := r.in(recording.Stack)
		if _, err := os.Stat(filepath.Join(stack.dir, ".terraform")); err != nil {
			stack.run(t, "tofu", "init", "-no-color")
		}
		stack.run(t, "tofu", "get")
		stack.run(t, "tofu", "plan", "-no-color", "-out=saved.tfplan")
		plan := stack.run(t, "tofu", "show", "-json", "saved.tfplan").stdout
		writeCompressed(t, estatetest.PlanFile(t, name), []byte(r.addresses.Replace(plan)))
	}
}

func (r recorder) restoreSources(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(r.dir, "live/*/*/*.tf"))
	check(t, err)
	for _, file := range files {
		check(t, os.Remove(file))
	}
	estatetest.Restore(t, r.dir)
}

// recordSchema keeps the schemas of the types that sources declares.
func recordSchema(t *testing.T, file, sources string, stacks ...shell) {
	type providers map[string]map[string]map[string]any // by address, kind of schema and type
	type schemas struct {
		Version   string    `json:"format_version"`
		Providers providers `json:"provider_schemas"`
	}
	keywords := map[string]string{"resource_schemas": "resource", "data_source_schemas": "data"}

	kept := schemas{Providers: providers{}}
	for _, stack := range stacks {
		var all schemas
		check(t, json.Unmarshal([]byte(stack.run(t, "tofu", "providers", "schema", "-json").stdout), &all))
		kept.Version = all.Version
		maps.Copy(kept.Providers, all.Providers)
	}
	for _, kinds := range kept.Providers {
		maps.DeleteFunc(kinds, func(kind string, _ map[string]any) bool { return keywords[kind] == "" })
		for kind, types := range kinds {
			maps.DeleteFunc(types, func(name string, _ any) bool { return !strings.Contains(sources, keywords[kind]+` "`+name+`"`) })
			dropDescriptions(types)
		}
	}
	text, err := json.Marshal(kept)
	check(t, err)
	writeCompressed(t, file, text)
}

// dropDescriptions removes the documentation from a schema, but not an attribute that is called description.
func dropDescriptions(schema map[string]any) {
	if _, documented := schema["description_kind"]; documented {
		delete(schema, "description")
		delete(schema, "description_kind")
	}
	for _, value := range schema {
		if nested, ok := value.(map[string]any); ok {
			dropDescriptions(nested)
		}
	}
}

func writeCompressed(t *testing.T, path string, content []byte) {
	var compressed bytes.Buffer
	writer, err := gzip.NewWriterLevel(&compressed, gzip.BestCompression)
	check(t, err)
	_, err = writer.Write(content)
	check(t, err)
	check(t, writer.Close())
	check(t, os.WriteFile(path, compressed.Bytes(), 0o644))
}
