package specscan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/cuecontext"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/repo/specscan"
)

// standIn replaces a provider package for CUE. Values built from it have #kind.
const standIn = `import "strings"
_used: strings.ToLower("")
$tf: {#Data: terraform_remote_state: {#kind: "read", backend?: string, config?: {...}, ...}, #Resource: x: {...}}
`

// provided is the same package for the scanner.
const provided = `package estate
import "strings"
import tf "terraform.io/builtin/terraform"
$tf: tf.#Provider
`

// evaluatedReads returns the path and any known key of each read, as CUE evaluates them. ok is false
// if CUE fails.
func evaluatedReads(text string) (reads []string, ok bool) {
	v := cuecontext.New().CompileString(standIn + text)
	if v.Validate() != nil {
		return nil, false
	}
	var walk func(v cue.Value, at string)
	walk = func(v cue.Value, at string) {
		if kind := v.LookupPath(cue.MakePath(cue.Def("kind"))); kind.Exists() {
			key, err := v.LookupPath(cue.ParsePath("config.key")).String()
			if err != nil {
				key = "?"
			}
			reads = append(reads, at+" "+key)
			return
		}
		if l, err := v.List(); err == nil {
			for i := 0; l.Next(); i++ {
				walk(l.Value(), strings.TrimPrefix(fmt.Sprintf("%s.%d", at, i), "."))
			}
			return
		}
		fields, err := v.Fields()
		for err == nil && fields.Next() {
			if name := fields.Selector().Unquoted(); !strings.HasPrefix(name, "$") {
				walk(fields.Value(), strings.TrimPrefix(at+"."+name, "."))
			}
		}
	}
	walk(v, "")
	slices.Sort(reads)
	return reads, true
}

// scannedReads returns the reads that the scanner finds in the text.
func scannedReads(t fatal, text string) (reads []string, vague int) {
	s, err := specscan.Parse(tree{"a/estate.cue": provided + text}, "a")
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	for _, r := range s.Reads {
		key := "?"
		if v := r.Config.Values["key"]; v.Known {
			key = v.Text
		}
		reads = append(reads, r.Path+" "+key)
	}
	slices.Sort(reads)
	return reads, len(s.Vague)
}

type fatal interface{ Fatalf(string, ...any) }

// TestScanAgreesWithCUE checks that each read in CUE is found or reported as uncertain, that no other
// read is found, and that known keys match.
func TestScanAgreesWithCUE(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := drawSpecification(t)
		want, ok := evaluatedReads(text)
		if !ok {
			return
		}
		got, vague := scannedReads(t, text)
		if vague > 0 { // then there may be more
			want = slices.DeleteFunc(want, func(w string) bool {
				path, _, _ := strings.Cut(w, " ")
				return !slices.ContainsFunc(got, func(g string) bool { return strings.HasPrefix(g, path+" ") })
			})
		}
		for i := range min(len(want), len(got)) { // an unknown key matches any
			if path, ok := strings.CutSuffix(got[i], " ?"); ok && strings.HasPrefix(want[i], path+" ") {
				want[i] = got[i]
			}
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("(-CUE +text)\n%s\n%s", diff, text)
		}
	})
}

// TestScanAgreesWithCUEOnExamples pins the cases that the property test must reach.
func TestScanAgreesWithCUEOnExamples(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`_k: "a"` + "\nx: y: " + readSource(`_k + "b"`):                                                   "x.y ab",
		"#C: {n: string, r: " + readSource(`"\(n)-k"`) + "}\nx: #C & {n: \"a\"}":                          "x.r a-k",
		`for i in ["a", "b"] {"x\(i)": ` + readSource("i") + "}":                                          "xa a, xb b",
		"x: [for i in [\"a\"] {" + readSource("i") + "}]":                                                 "x.0 a",
		"let R = " + readSource(`"a"`) + "\nx: R":                                                         "x a",
		"x: " + readSource(`*"a" | string`) + "\nx: config: key: \"b\"":                                   "x b",
		"if true {x: " + readSource(`"a"`) + "}\n" + "[string]: _":                                        "x a",
		"x: {" + "#e, y: " + readSource("z") + "\nz: \"a\"}\n#e: {z: string, w: " + readSource("z") + "}": "x.w a, x.y a",
	} {
		cueHas, ok := evaluatedReads(text)
		textHas, vague := scannedReads(t, text)
		if got := strings.Join(cueHas, ", "); !ok || vague > 0 || got != want || strings.Join(textHas, ", ") != want {
			t.Errorf("%s\nCUE has %q, the text %q, want %q", text, got, textHas, want)
		}
	}
	text := `for i in strings.Split("a,b", ",") {"x\(i)": ` + readSource("i") + "}"
	if got, vague := scannedReads(t, text); len(got) > 0 || vague != 1 {
		t.Errorf("a loop that is not understood: %q, %d", got, vague)
	}
}

// readSource returns a data source whose state has that key.
func readSource(key string) string {
	return `$tf.#Data.terraform_remote_state & {backend: "s3", config: key: ` + key + "}"
}

// drawSpecification generates strings that refer to each other, and reads that use them in every way.
func drawSpecification(t *rapid.T) string {
	pick := func(all ...string) string { return rapid.SampledFrom(all).Draw(t, "pick") }
	var b strings.Builder
	names := []string{`"lit"`}
	text := func() string {
		x, y := pick(names...), pick(names...)
		return pick(x, x+" + "+y, `"\(`+x+`)-\(`+y+`)"`, "string & "+x, "("+x+")", `*`+x+` | string`, "strings.ToLower("+x+")", `{v: `+x+`}.v`, `["q", `+x+`][1]`)
	}
	for i := range rapid.IntRange(0, 4).Draw(t, "texts") {
		name := fmt.Sprintf("_t%d", i)
		fmt.Fprintf(&b, "%s: %s\n", name, text())
		if rapid.Bool().Draw(t, "again") {
			fmt.Fprintf(&b, "%s: %s\n", name, pick("string", "_", `"lit"`))
		}
		names = append(names, name)
	}
	condition := func() string { return pick("true", "false", text()+` == "lit"`, text()+` != "lit"`) }
	list := func() string {
		return pick(`["a", "b"]`, `[`+text()+`]`, `{k: "a", l: "b"}`, `[]`, `strings.Split("a,b", ",")`, `[for x in ["c", "d"] if x != "c" {x}]`)
	}
	for i := range rapid.IntRange(1, 4).Draw(t, "reads") {
		fmt.Fprintf(&b, "#C%d: {p: string | *%s, r: %s, ...}\n", i, text(), readSource(pick("p", `"\(p)/x"`, text())))
		x := fmt.Sprintf("x%d", i)
		component := fmt.Sprintf("#C%d & {p: %s}", i, text())
		b.WriteString(pick(
			x+": "+readSource(text())+"\n",
			x+": in: "+component+"\n",
			x+": {#C"+fmt.Sprint(i)+", p: "+text()+"}\n",
			"for k, v in "+list()+" {\""+x+"\\(k)\": #C"+fmt.Sprint(i)+" & {p: v}}\n",
			"for v in "+list()+" {(v): "+readSource("v")+"}\n",
			"for v in "+list()+" if "+condition()+" {\""+x+"\\(v)\": "+component+"}\n",
			"if "+condition()+" {"+x+": "+component+"}\n",
			x+": [for v in "+list()+" {"+readSource("v")+"}]\n",
			"let L"+x+" = "+component+"\n"+x+": L"+x+".r\n",
			x+": {for v in "+list()+" {\"\\(v)\": _h & {p: v}}, _h: #C"+fmt.Sprint(i)+"}\n",
			x+": "+readSource("string")+"\n"+x+": config: key: "+text()+"\n",
			x+": [Name=string]: "+readSource("Name")+"\n"+x+": {a: _, b: _}\n",
			"_m"+x+": {for v in "+list()+" {\"\\(v)\": "+component+"}}\n"+x+": _m"+x+".a\n",
			x+"?: "+component+"\n",
			x+": (#F & {in: "+text()+"}).out\n#F: {in: string, out: "+readSource("in")+"}\n",
			x+"=: {}\n"[:0]+x+": Y={a: \"k\", b: "+readSource("Y.a")+"}\n",
		))
	}
	return b.String()
}
