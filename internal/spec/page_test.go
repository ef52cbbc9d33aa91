package spec_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestPage compiles the examples of docs/reference/spec.md.
// Each is a fragment that assumes an estate with a name and two providers.
func TestPage(t *testing.T) {
	t.Parallel()
	tools := recordedTools(t)
	page, err := os.ReadFile("../../docs/reference/spec.md")
	if err != nil {
		t.Fatal(err)
	}
	examples := pageExamples(string(page))
	if len(examples) < 5 {
		t.Fatalf("%d examples", len(examples))
	}
	for _, example := range examples {
		dir := t.TempDir()
		text := completeExample(example)
		if err := os.WriteFile(filepath.Join(dir, "example.cue"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := testCompile(spec.Root{Dir: dir, Name: "."}, spec.Limits{}, tools); err != nil {
			t.Errorf("%v\nhint: %s\n%s", err, problem.Hint(err), text)
		}
	}
}

var (
	block  = regexp.MustCompile("(?s)```cue\n(.*?)```")
	inline = regexp.MustCompile("`([a-z$]+: [^`]*\\.#[A-Z][^`]*)`") // `$random: rnd.#Provider`
)

// pageExamples returns the fenced CUE blocks and inline CUE fields of a page.
func pageExamples(page string) []string {
	var all []string
	for _, m := range slices.Concat(block.FindAllStringSubmatch(page, -1), inline.FindAllStringSubmatch(page, -1)) {
		all = append(all, strings.ReplaceAll(m[1], "{...}", "{}")+"\n")
	}
	return all
}

// completeExample turns an example into a complete file.
func completeExample(example string) string {
	imports, fields := "", ""
	for line := range strings.Lines(example) {
		if strings.HasPrefix(strings.TrimSpace(line), "import ") {
			imports += line
		} else {
			fields += line
		}
	}
	for _, given := range []struct{ name, field string }{
		{"name", "name: $random.#Resource.random_pet"},
		{"$random", "$random: rnd.#Provider"},
		{"$forge", `$forge: forge.#Provider & {site: "north"}`},
		{"$tf", "$tf: tf.#Provider"},
	} {
		used := strings.Contains(fields, given.name+".") || given.name[0] == '$' && strings.Contains(fields, " "+given.name)
		if used && !strings.Contains(fields, given.name+": ") {
			fields += given.field + "\n"
		}
	}
	for _, of := range []struct{ name, source string }{
		{"rnd", "registry.opentofu.org/hashicorp/random"}, {"forge", "registry.opentofu.org/example/forge"},
		{"tf", "terraform.io/builtin/terraform"}, {"tofu", spec.Functions},
	} {
		if strings.Contains(fields, of.name+".#") && !strings.Contains(imports, of.source) {
			imports += fmt.Sprintf("import %s %q\n", of.name, of.source)
		}
	}
	return "package " + spec.Package + "\n\n" + imports + "\n" + fields
}
