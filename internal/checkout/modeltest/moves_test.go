//go:build integration && unix

package modeltest

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// A move is an entry of the moved setting.
type move struct{ source, from, to string }

func (c *config) movedSetting() string {
	var entries []string
	for _, m := range c.moved {
		if m.from == "" {
			entries = append(entries, "{stack: "+m.source+"}")
			continue
		}
		entries = append(entries, fmt.Sprintf("{stack: %s, from: %s.%s, to: %[2]s.%[4]s}", m.source, resourceType, m.from, m.to))
	}
	return "moved: [" + strings.Join(entries, ", ") + "]\n"
}

// declareMove moves only the first resources, whose names no edit uses again.
func (w *world) declareMove(from, name, to string) {
	o, exists := w.objectsOf(from)[name]
	_, declared := w.stacks[from].resources[name]
	if !exists || !declared || from == to || name != "vpc" && name != "web" {
		return
	}
	c, m := w.stacks[to], move{from, name, label(from)}
	w.stacks[from].removeResource(name)
	c.resources[m.to], c.moved = resource{value: expression{literal: o.value}, generation: o.generation}, append(c.moved, m)
}

func (w *world) hasMoves() bool {
	return slices.ContainsFunc(w.order, func(key string) bool { return len(w.stacks[key].moved) > 0 })
}

// isVoid reports whether an entry's object has been destroyed.
func (w *world) isVoid(key string, m move) bool {
	return w.objectsOf(m.source)[m.from].id+w.objectsOf(key)[m.to].id == ""
}

// readStaged returns the state that a data directory's backend names, if that is a private copy.
func readStaged(dataDir string) string {
	var record struct {
		Backend struct{ Config struct{ Path string } }
	}
	data, _ := os.ReadFile(filepath.Join(dataDir, "terraform.tfstate"))
	if json.Unmarshal(data, &record) != nil || !filepath.IsAbs(record.Backend.Config.Path) {
		return ""
	}
	return readFile(record.Backend.Config.Path)
}

// findObjects returns the existing objects of a state file.
func (c *cloud) findObjects(text string) map[string]object {
	var file struct {
		Resources []struct {
			Name      string
			Instances []struct{ Attributes struct{ ID string } }
		}
	}
	must(json.Unmarshal([]byte(text), &file))
	found := map[string]object{}
	for _, r := range file.Resources {
		if o, exists := c.objects[r.Instances[0].Attributes.ID]; exists {
			found[r.Name] = o
		}
	}
	return found
}

// modelEntry holds the model's own plan in an archive.
const modelEntry = "tfconfig/model"

// packPlan gives a staged plan the entries of the tools' archive that Assize edits.
func packPlan(p *plan, content string) string {
	if p.staged == "" {
		return content
	}
	const version3 = "\x08\x03"
	var packed strings.Builder
	archive, backend := zip.NewWriter(&packed), providerrpc.AppendField([]byte(version3), 13, providerrpc.AppendField(nil, 1, []byte("local")))
	for name, text := range map[string]string{modelEntry: content, "tfstate": p.staged, "tfplan": string(backend)} {
		entry, err := archive.Create(name)
		must(err)
		fmt.Fprint(entry, text)
	}
	must(archive.Close())
	return packed.String()
}

// readPlanEntry returns the whole file if it is no archive.
func readPlanEntry(file, name string) string {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return readFile(file)
	}
	defer archive.Close()
	data, err := fs.ReadFile(archive, name)
	must(err)
	return string(data)
}

// openPlan returns a plan to apply, which starts from the state in its file.
func (w *world) openPlan(file string) *plan {
	p := w.plans[readPlanEntry(file, modelEntry)]
	if p.staged != "" {
		p.prior.objects = w.findObjects(readPlanEntry(file, "tfstate"))
	}
	return p
}

// releaseObjects is state rm.
func (w *world) releaseObjects(name string, args []string) {
	s := w.refresh(name)
	maps.DeleteFunc(s.objects, func(resource string, _ object) bool { return slices.Contains(args, resourceType+"."+resource) })
	s.serial++
	w.states[name] = s
	w.writeStates()
	w.checkNothingLost()
}

// findState returns the state of a call. In a directory of its own, Assize reaches a former state through a link, and
// the marks of an upstream state through a backend block.
func (w *world) findState(c call) string {
	file, err := os.Readlink(filepath.Join(c.dir, "terraform.tfstate"))
	if err != nil && w.stacks[c.stack()] != nil {
		return w.stacks[c.stack()].state
	}
	if err != nil {
		var config struct {
			Terraform struct {
				Backend struct{ Local struct{ Path string } }
			}
		}
		must(json.Unmarshal([]byte(readFile(filepath.Join(c.dir, "main.tf.json"))), &config))
		file = config.Terraform.Backend.Local.Path
	}
	return stateOfLabel(strings.TrimSuffix(filepath.Base(file), ".tfstate"))
}

func (w *world) pushState(name, text string) {
	var pushed struct {
		Serial  int
		Outputs map[string]struct{ Value string }
	}
	must(json.Unmarshal([]byte(text), &pushed))
	s := state{serial: pushed.Serial, objects: w.findObjects(text), outputs: outputs{}}
	for output, o := range pushed.Outputs {
		s.outputs[output] = o.Value
	}
	w.states[name] = s
	w.writeStates()
	w.checkNothingLost()
}
