package tidy

import (
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/assize-iac/assize"

// imports is the architecture: every package of this module and exactly the
// packages of this module that it may import. Reading it top to bottom is
// reading the design from the inside out; a package may only name packages
// above it, so the table cannot describe a cycle.
//
// Do not edit a line to make a build pass. A new line is a design decision and
// wants a sentence in the commit message.
var imports = []struct {
	pkg string
	may string
}{
	// Shared vocabulary and input handling.
	{"api", ""},
	{"api/v1", "api"},
	{"internal/problem", "api"},
	{"internal/confine", "api problem"},
	{"internal/lazy", ""},
	{"internal/loopback", ""},
	{"internal/filelock", ""},
	{"internal/atomicfile", ""},
	{"internal/remote/retry", ""},
	{"internal/executable", ""},
	{"internal/machine", ""},
	{"internal/redact", "lazy"},
	{"internal/diagnostic/ansi", "lazy"},
	{"internal/diagnostic", "api diagnostic/ansi lazy redact"},
	{"internal/redact/hclmask", ""},
	{"internal/tarwalk", ""},
	{"internal/textfile", ""},
	{"internal/strict", "api lazy problem textfile"},

	// Pure domain: plans, policies, stacks and the decisions about them.
	{"internal/identity", "api problem"},
	{"internal/plan/mark", ""},
	{"internal/plan/planfile", "api problem"},
	{"internal/plan/planjson", "api lazy problem textfile"},
	{"internal/plan/secret", "lazy plan/mark plan/planjson"},
	{"internal/spec/naming", "lazy"},
	{"internal/plan", "api lazy plan/mark plan/planjson plan/secret problem spec/naming"},
	{"internal/policy/decision", "api problem"},
	{"internal/policy/input", "api plan plan/mark plan/planjson problem"},
	{"internal/policy", "api lazy plan policy/decision policy/input problem"},
	{"internal/gate", "api identity lazy policy problem"},
	{"internal/plan/compare", "api plan plan/mark"},
	{"internal/state", "api lazy problem"},
	{"internal/repo/scan/partial", "lazy"},
	{"internal/stack", "api problem"},
	{"internal/check", "api diagnostic/ansi lazy plan policy problem repo/scan/partial stack textfile"},
	{"internal/check/checkspec", "api check lazy policy problem"},
	{"internal/remote/toolchain/selection", "api lazy problem repo/scan/partial state tarwalk textfile"},
	{"internal/run", "api diagnostic gate identity lazy plan plan/compare policy problem remote/toolchain/selection"},
	{"internal/remote/attempt", "api check check/checkspec diagnostic gate plan plan/secret remote/toolchain/selection run"},
	{"internal/remote/workload", "api api/v1 identity lazy problem remote/attempt run"},
	{"internal/evidence", "api gate identity problem run"},
	{"internal/policy/except", "api lazy plan policy problem strict"},
	{"internal/policy/set", "api check check/checkspec gate plan policy policy/except policy/input problem"},
	{"internal/policy/suite", "api lazy plan policy problem"},
	{"internal/forge", ""},
	{"internal/vcs", "api lazy problem"},
	{"internal/rollout", "api api/v1 check forge policy problem run stack strict"},
	{"internal/settings/template", "lazy stack strict"},
	{"internal/settings", "api lazy problem settings/template stack strict"},
	{"internal/state/document", "api plan/planjson plan/secret problem spec/naming"},
	{"internal/state/statediff", "api lazy plan/secret problem state"},
	{"internal/inventory", "api diagnostic/ansi lazy plan plan/secret problem redact state state/statediff tarwalk"},

	// Output formats.
	{"internal/report/page", "api lazy"},
	{"internal/report/review", "api lazy plan plan/compare plan/mark plan/planjson plan/secret redact report/page"},
	{"internal/report/review/reviewtest", "plan"},
	{"internal/report/show", "plan plan/compare report/page report/review"},
	{"internal/report", "api api/v1 diagnostic lazy policy report/page"},
	{"internal/report/board", "api diagnostic/ansi report report/page"},
	{"internal/report/graph", "api report/page"},
	{"internal/report/configreport", "api report/page settings stack"},
	{"internal/report/budget", ""},
	{"internal/report/group", "api api/v1 diagnostic report report/budget report/page report/review"},
	{"internal/report/comment", "api api/v1 diagnostic/ansi lazy report report/budget report/group report/page"},
	{"internal/report/testreport", "api report/page"},

	// Policy engines and tools for policies.
	{"internal/policy/bundle", "api policy problem"},
	{"internal/policy/pool", "api confine plan policy problem"},
	{"internal/policy/cueengine", "api lazy plan plan/planjson policy problem"},
	{"internal/policy/rules", "api plan plan/mark plan/planjson policy strict"},
	{"internal/policy/mutate", "api lazy plan policy policy/rules"},
	{"internal/policy/regoengine/reach", ""},
	{"internal/policy/regoengine", "api lazy plan policy policy/decision policy/input policy/regoengine/reach problem textfile"},
	{"internal/policy/regotest", "api plan policy policy/regoengine"},
	{"internal/policy/translate", "api lazy plan policy/rules problem"},

	// Reading a checkout, without running it.
	{"internal/repo/git", "api atomicfile problem"},
	{"internal/repo/estate", "api problem"},
	{"internal/repo/scan/skim", ""},
	{"internal/repo/terragrunt", "api lazy problem repo/scan/partial"},
	{"internal/repo/scan", "api atomicfile lazy problem remote/toolchain/selection repo/estate repo/scan/partial repo/scan/skim repo/terragrunt settings stack"},
	{"internal/repo", "api atomicfile check check/checkspec lazy plan/planfile policy policy/bundle policy/except policy/set problem repo/git repo/scan repo/terragrunt settings stack"},
	{"internal/repo/usage", ""},
	{"internal/rootmodule", "api plan/secret repo/scan"},
	{"internal/cli/setup/starter", ""},
	{"internal/cli/setup", "api cli/setup/starter lazy problem remote/toolchain/selection repo repo/scan repo/terragrunt rollout settings stack"},

	// The run pipeline.
	{"internal/providerrpc", "api problem"},
	{"internal/providerhost", "atomicfile filelock lazy providerrpc"},
	{"internal/tofu", "api diagnostic diagnostic/ansi filelock lazy problem providerhost providerrpc redact"},
	{"internal/remote/toolchain", "api filelock lazy problem providerhost remote/toolchain/selection textfile tofu"},
	{"internal/unitrun", "api diagnostic/ansi filelock lazy plan plan/mark plan/secret problem remote/toolchain/selection repo/scan/partial repo/terragrunt rootmodule tofu"},
	{"internal/preview", "api lazy plan problem providerrpc repo/scan stack tofu unitrun"},
	{"internal/spec/schema", "api problem"},
	{"internal/spec", "api confine lazy problem spec/naming spec/schema"},
	{"internal/spec/convert/native", "api problem spec/schema"},
	{"internal/spec/convert", "api problem spec/convert/native spec/naming spec/schema"},
	{"internal/runner", "api check check/checkspec diagnostic diagnostic/ansi filelock gate identity lazy plan plan/mark plan/planfile plan/planjson plan/secret problem redact remote/toolchain remote/toolchain/selection repo/git repo/scan repo/terragrunt repo/usage rootmodule run settings spec spec/convert stack state state/document state/statediff tofu unitrun"},
	{"internal/local", "api check/checkspec diagnostic gate identity plan plan/compare policy policy/input policy/set preview problem repo repo/scan rollout rootmodule run runner settings spec stack tofu unitrun"},

	// Clients. The server decodes requests with the same httpbind that encodes them.
	{"internal/httpbind", "api problem strict"},
	{"api/client", "api api/v1 httpbind loopback problem"},
	{"internal/identity/mint", "identity"},
	{"internal/cli/credentials", "api atomicfile problem"},
	{"internal/kms", "api problem"},
	{"internal/s3", "api problem"},
	{"internal/cli/origin", "api problem s3 state"},

	// Remote execution and forges.
	{"internal/remote/attempt/archive", "remote/attempt tarwalk"},
	{"internal/remote/job", "api api/v1 check check/checkspec diagnostic diagnostic/ansi executable gate identity/mint lazy plan plan/secret policy preview problem providerhost providerrpc redact redact/hclmask remote/attempt remote/attempt/archive remote/retry remote/toolchain remote/toolchain/selection remote/workload repo repo/scan repo/terragrunt rootmodule run runner settings stack tofu unitrun"},
	{"internal/remote/actions", "api api/client httpbind identity/mint problem remote/attempt remote/job remote/retry remote/toolchain run"},
	{"internal/remote/egress", "lazy"},
	{"internal/forge/forgehttp", "api forge problem remote/egress"},
	{"internal/forge/lfs", "api forge/forgehttp problem"},
	{"internal/forge/source", "api lazy problem"},
	{"internal/forge/gitea", "api forge forge/forgehttp problem"},
	{"internal/forge/github", "api forge forge/forgehttp problem"},
	{"internal/remote/sandbox", "lazy machine remote/egress"},
	{"internal/remote/executor", "api api/client executable httpbind identity identity/mint problem providerhost remote/attempt remote/attempt/archive remote/sandbox remote/toolchain run"},
	{"internal/remote/executor/executortest", "api/client api/v1 httpbind"},
	{"internal/remote/executor/daytona", "api executable lazy loopback problem remote/attempt remote/executor remote/retry"},
	{"internal/cli/canary", "api api/v1 forge forge/gitea forge/github httpbind problem remote/executor/daytona run"},
	{"internal/remote/executor/kubernetes", "api problem remote/attempt remote/executor remote/retry run"},

	// The server.
	{"internal/server/artifact", "api lazy problem"},
	{"internal/server/federation", "api problem remote/attempt remote/workload"},
	{"internal/server/notify", "diagnostic report run"},
	{"internal/server/policyset", "api api/v1 check/checkspec lazy plan policy policy/except policy/input policy/set policy/suite problem repo run settings tarwalk"},
	{"internal/server/unsupported", ""},
	{"internal/server/postgres", "api api/v1 diagnostic executable forge gate identity identity/mint inventory lazy problem remote/attempt remote/workload rollout run server/notify server/unsupported stack state vcs"},
	{"internal/server/sealed", "api problem server/artifact"},
	{"internal/server/control", "api api/v1 check check/checkspec diagnostic evidence executable forge forge/forgehttp forge/source gate identity inventory lazy loopback plan plan/mark plan/secret policy policy/set policy/suite problem redact redact/hclmask remote/attempt remote/attempt/archive remote/toolchain/selection remote/workload report/comment report/group report/review rollout run server/artifact server/federation server/notify server/policyset server/postgres server/sealed state state/statediff tarwalk vcs"},
	{"internal/server/backup", "api problem server/artifact server/control server/postgres server/sealed server/unsupported"},
	{"internal/server/dispatch", "api api/v1 executable forge problem remote/attempt report report/comment report/group report/review run server/control server/postgres"},
	{"internal/server/httpapi", "api api/v1 forge forge/forgehttp gate httpbind identity problem remote/attempt remote/workload run server/artifact server/control server/dispatch server/postgres state vcs"},
	{"internal/server/postgres/cluster", "api filelock lazy problem"},
	{"internal/server/pullrequest", "api api/v1 check confine diagnostic forge forge/forgehttp forge/lfs forge/source identity lazy plan policy preview problem repo repo/git report report/comment report/group report/page report/review rollout rootmodule run server/control server/policyset server/postgres settings stack vcs"},
	{"internal/server/signin", "api identity lazy problem server/control server/postgres"},
	{"internal/server/tfc", "api api/v1 diagnostic/ansi forge gate identity lazy problem remote/attempt report/page run server/control server/notify server/postgres server/unsupported state vcs"},
	{"internal/server/web", "api api/v1 forge forge/github gate identity inventory lazy problem report report/graph report/group report/review run server/control server/notify server/postgres state state/statediff vcs"},
	{"internal/server/webhook", "api api/v1 forge problem rollout server/control server/postgres"},
	{"internal/server/daemon", "api api/client atomicfile executable filelock forge forge/gitea forge/github identity kms lazy loopback machine policy problem providerhost remote/attempt remote/egress remote/executor remote/executor/daytona remote/executor/kubernetes remote/sandbox remote/toolchain run s3 server/artifact server/backup server/control server/dispatch server/federation server/httpapi server/notify server/postgres server/postgres/cluster server/pullrequest server/signin server/tfc server/web server/webhook"},

	// Entry points.
	{"internal/cli/migrate", "api api/client api/v1 cli/origin httpbind identity lazy problem remote/attempt remote/attempt/archive server/unsupported state textfile"},
	{"internal/cli/doctor", "api local machine problem remote/egress remote/sandbox repo server/daemon server/postgres server/postgres/cluster tofu"},
	{"internal/cli/mcp", "api problem"},
	{"internal/cli/command", "api api/client api/v1 cli/credentials diagnostic/ansi identity policy problem repo report report/page run spec textfile tofu"},
	{"internal/cli/remote", "api api/client api/v1 atomicfile cli/canary cli/command cli/credentials cli/migrate cli/origin diagnostic/ansi executable httpbind identity kms lazy local policy policy/suite problem remote/attempt/archive remote/executor/daytona remote/job report report/comment report/group report/page run runner server/artifact server/backup server/daemon server/policyset stack state vcs"},
	{"internal/cli", "api api/client api/v1 cli/command cli/credentials cli/doctor cli/mcp cli/remote cli/setup diagnostic evidence identity lazy local machine plan plan/compare plan/planfile policy policy/bundle policy/except policy/input policy/mutate policy/rules policy/set policy/suite policy/translate problem providerhost redact remote/actions remote/attempt remote/toolchain remote/toolchain/selection repo repo/scan report report/board report/comment report/configreport report/graph report/group report/page report/review report/show report/testreport rollout rootmodule run runner server/daemon settings spec stack state/document strict tofu"},
	{"cmd/assize", "*"},
	{"tools/mangen", "cli"},

	// Benchmarks and test fixtures.
	{"internal/forge/githubtest", "api/client api/v1"},
	{"tools/moto", ""},
	{"internal/cli/migrate/migratetest", ""},
	{"tools/bench", "api api/client api/v1 check cli/migrate cli/migrate/migratetest forge forge/githubtest identity identity/mint inventory plan policy remote/attempt remote/executor report report/comment report/group report/review run server/postgres tools/moto"},
}

// impurePackages access the machine, or compose packages that do. All others must use no I/O, clock or
// randomness.
var impurePackages = []string{
	"api/client",
	"internal/cli/credentials",
	"internal/identity/mint",
	"internal/cli/origin",
	"internal/cli/migrate",
	"internal/cli/migrate/migratetest",
	"internal/confine",
	"internal/filelock",
	"internal/plan/planfile",
	"internal/repo",
	"internal/repo/scan",
	"internal/repo/git",
	"internal/tofu",
	"internal/unitrun",
	"internal/tofu/tofutest",
	"internal/tooltest",
	"internal/rootmodule",
	"internal/runner",
	"internal/spec",
	"internal/server/artifact",
	"internal/s3",
	"internal/server/sealed",
	"internal/local",
	"internal/cli/setup",
	"tools/moto",
	"internal/preview",
	"internal/providerhost",
	"internal/providerhost/providerhosttest",
	"internal/providerrpc",
	"internal/server/postgres",
	"internal/server/postgres/cluster",
	"internal/server/postgres/postgrestest",
	"internal/server/control",
	"internal/server/tfc",
	"internal/server/signin",
	"internal/server/httpapi",
	"internal/server/daemon",
	"internal/server/daemon/daemontest",
	"internal/server/policyset",
	"internal/server/backup",
	"internal/remote/executor",
	"internal/remote/executor/executortest",
	"internal/server/notify",
	"internal/server/federation",
	"internal/server/federation/federationtest",
	"internal/server/pullrequest",
	"internal/server/webhook",
	"internal/server/web",
	"internal/server/dispatch",
	"internal/remote/actions",
	"internal/remote/job",
	"internal/remote/attempt/archive",
	"internal/remote/egress",
	"internal/remote/executor/kubernetes",
	"internal/executable",
	"internal/cli/canary",
	"internal/remote/executor/daytona",
	"internal/remote/executor/daytona/daytonatest",
	"internal/evidence",
	"internal/kms",
	"internal/remote/sandbox",
	"internal/remote/toolchain",
	"internal/policy/pool",
	"internal/forge",
	"internal/forge/forgehttp",
	"internal/forge/gitea",
	"internal/forge/github",
	"internal/forge/lfs",
	"internal/forge/githubtest",
	"internal/cli/mcp",
	"internal/cli/doctor",
	"tools/mangen",
	"internal/cli",
	"internal/cli/command",
	"internal/cli/remote",
	"internal/tidy",
	"tools/bench",
	"internal/machine",
	"internal/atomicfile",
	"internal/remote/retry",
	"cmd/assize",
}

// impure are the standard packages that a pure one may not import.
var impure = []string{"os", "os/exec", "os/signal", "net", "net/http", "math/rand", "math/rand/v2", "crypto/rand", "log/slog", "io/ioutil"}

// TestPure checks the imports of pure packages. Policy evaluation may take a context.
func TestPure(t *testing.T) {
	got := packageImports(t)
	for pkg := range got {
		if slices.Contains(impurePackages, pkg) {
			continue
		}
		for imp := range got[pkg] {
			if slices.Contains(impure, imp) || imp == "context" && !strings.HasPrefix(pkg, "internal/policy") {
				t.Errorf("%s is pure and imports %s", pkg, imp)
			}
		}
	}
}

// homes names, for each third-party module or sensitive standard package, the
// only packages that may import it.
var homes = map[string]string{
	"github.com/open-policy-agent/opa/":     "internal/policy/mutate internal/policy/regoengine internal/policy/regoengine/reach internal/policy/regotest",
	"cuelang.org/go/":                       "internal/policy/cueengine internal/policy/mutate internal/repo/estate internal/spec internal/spec/convert",
	"github.com/go-json-experiment/":        "api/client internal/check internal/httpbind internal/plan/planjson internal/policy/input internal/policy/regoengine internal/report/review internal/server/httpapi internal/state",
	"go.yaml.in/yaml/":                      "internal/check internal/cli/migrate internal/cli/setup internal/policy/regoengine internal/remote/executor/kubernetes internal/report/review internal/server/httpapi internal/server/policyset internal/strict",
	"github.com/bmatcuk/doublestar/":        "internal/check/checkspec internal/cli/setup internal/forge internal/policy/except internal/repo internal/repo/scan internal/repo/terragrunt internal/runner internal/server/pullrequest internal/settings internal/stack internal/unitrun internal/vcs",
	"github.com/hashicorp/hcl/":             "internal/check internal/preview internal/providerhost internal/redact/hclmask internal/remote/attempt internal/remote/job internal/remote/toolchain/selection internal/repo/scan internal/repo/scan/partial internal/repo/scan/skim internal/repo/terragrunt internal/repo/usage internal/rootmodule internal/server/policyset internal/spec/convert/native internal/unitrun",
	"github.com/zclconf/go-cty/":            "internal/preview internal/providerhost internal/redact/hclmask internal/remote/attempt internal/remote/job internal/remote/toolchain/selection internal/repo/scan internal/repo/scan/partial internal/repo/scan/skim internal/repo/terragrunt internal/repo/usage internal/rootmodule internal/server/policyset internal/unitrun",
	"github.com/robfig/cron/":               "internal/settings",
	"github.com/gowebpki/jcs":               "internal/gate internal/identity",
	"github.com/aymanbagabas/go-udiff":      "internal/report/review",
	"github.com/rivo/uniseg":                "internal/report/board",
	"github.com/spf13/cobra":                "internal/cli internal/cli/command internal/cli/remote tools/mangen",
	"github.com/jackc/pgx/":                 "internal/server/postgres internal/server/postgres/postgrestest tools/bench",
	"github.com/google/nftables":            "internal/remote/sandbox",
	"github.com/vishvananda/":               "internal/remote/sandbox",
	"github.com/hashicorp/go-version":       "internal/providerhost internal/remote/toolchain/selection",
	"github.com/hashicorp/go-plugin":        "internal/providerhost internal/providerhost/providerhosttest",
	"github.com/hashicorp/go-hclog":         "internal/providerhost internal/providerhost/providerhosttest",
	"google.golang.org/grpc":                "internal/preview internal/providerhost internal/providerhost/providerhosttest internal/providerrpc",
	"github.com/ProtonMail/":                "internal/remote/toolchain",
	"github.com/opentofu/tofudl/":           "internal/remote/toolchain",
	"github.com/klauspost/":                 "internal/remote/attempt/archive",
	"github.com/secure-systems-lab/":        "internal/evidence",
	"github.com/google/go-github/":          "internal/forge/github",
	"github.com/riverqueue/":                "internal/server/postgres",
	"github.com/hashicorp/jsonapi":          "internal/server/tfc",
	"github.com/prometheus/":                "internal/server/daemon internal/server/dispatch internal/server/pullrequest",
	"go.opentelemetry.io/":                  "internal/server/daemon",
	"github.com/coreos/go-oidc/":            "internal/server/dispatch internal/server/federation/federationtest internal/server/signin",
	"golang.org/x/oauth2":                   "internal/forge/forgehttp internal/forge/githubtest internal/server/signin",
	"golang.org/x/sys/":                     "cmd/assize internal/cli/mcp internal/confine internal/filelock internal/machine internal/remote/job internal/remote/sandbox internal/tofu tools/bench",
	"golang.org/x/term":                     "internal/cli/command internal/server/daemon",
	"k8s.io/":                               "internal/remote/executor/kubernetes",
	"sigs.k8s.io/":                          "internal/remote/executor/kubernetes",
	"gocloud.dev/":                          "internal/cli/origin internal/s3 internal/server/artifact",
	"github.com/tink-crypto/":               "internal/server/artifact",
	"github.com/aws/":                       "internal/kms internal/s3",
	"github.com/modelcontextprotocol/":      "internal/cli/mcp",
	"os/exec":                               "internal/cli/doctor internal/cli/mcp internal/confine internal/forge/githubtest internal/providerhost internal/providerhost/providerhosttest internal/remote/executor/daytona/daytonatest internal/remote/job internal/remote/sandbox internal/remote/toolchain internal/repo/git internal/runner internal/server/postgres/cluster internal/tofu tools/bench tools/moto",
	"google.golang.org/protobuf/":           "internal/preview internal/providerhost internal/providerhost/providerhosttest internal/providerrpc internal/rootmodule",
	"github.com/mattn/go-shellwords":        "internal/cli/setup internal/repo/scan internal/tofu",
	"log":                                   "",
	"github.com/hashicorp/go-retryablehttp": "internal/cli/origin",
}

func TestImports(t *testing.T) {
	got := packageImports(t)
	seen := map[string]bool{}
	for i, row := range imports {
		seen[row.pkg] = true
		have, ok := got[row.pkg]
		if !ok {
			t.Errorf("%s: listed but does not exist", row.pkg)
			continue
		}
		if row.may == "*" {
			continue
		}
		var may []string
		for _, name := range strings.Fields(row.may) {
			j := slices.IndexFunc(imports[:i], func(r struct{ pkg, may string }) bool {
				return r.pkg == name || r.pkg == "internal/"+name
			})
			if j < 0 {
				t.Errorf("%s: may import %q, which is not above it", row.pkg, name)
				continue
			}
			may = append(may, imports[j].pkg)
		}
		for _, imp := range slices.Sorted(maps.Keys(have)) {
			if rel, ok := strings.CutPrefix(imp, module+"/"); ok && !slices.Contains(may, rel) {
				t.Errorf("%s imports %s, which its line does not allow", row.pkg, rel)
			}
		}
		for _, rel := range may {
			if !have[module+"/"+rel] {
				t.Errorf("%s: may import %s but does not; narrow its line", row.pkg, rel)
			}
		}
	}
	for pkg := range got {
		if !seen[pkg] && pkg != "internal/tidy" && !strings.HasSuffix(pkg, "test") {
			t.Errorf("%s: add a line to imports", pkg)
		}
	}
}

// TestLayers checks the rules that no edit of the import table may relax.
func TestLayers(t *testing.T) {
	got := packageImports(t)
	for _, pkg := range []string{"internal/cli", "internal/cli/command", "internal/cli/remote"} {
		if got[pkg][module+"/internal/gate"] {
			t.Errorf("%s imports gate; applies must go through a driver", pkg)
		}
	}
	for queue := []string{"internal/server/control"}; len(queue) > 0; queue = queue[1:] {
		if pkg := queue[0]; got[pkg] == nil || pkg == "internal/runner" || pkg == "internal/tofu" {
			t.Fatalf("control depends on %s, which is missing or runs the tool", pkg)
		}
		for imp := range got[queue[0]] {
			if pkg, ok := strings.CutPrefix(imp, module+"/"); ok {
				queue = append(queue, pkg)
			}
		}
	}
}

func TestHomes(t *testing.T) {
	for pkg, have := range packageImports(t) {
		for imp := range have {
			for prefix, allowed := range homes {
				if imp != prefix && !(strings.HasSuffix(prefix, "/") && strings.HasPrefix(imp, prefix)) {
					continue
				}
				if !slices.Contains(strings.Fields(allowed), pkg) {
					t.Errorf("%s imports %s; only %s may", pkg, imp, allowed)
				}
			}
		}
	}
}

// packageImports returns the imports of the non-test files of every package.
func packageImports(t *testing.T) map[string]map[string]bool {
	t.Helper()
	pkgs := map[string]map[string]bool{}
	err := walkGoFiles(func(path string) error {
		if strings.HasSuffix(path, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(filepath.Join("..", ".."), filepath.Dir(path))
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if pkgs[rel] == nil {
			pkgs[rel] = map[string]bool{}
		}
		for _, spec := range f.Imports {
			imp, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			pkgs[rel][imp] = true
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return pkgs
}
