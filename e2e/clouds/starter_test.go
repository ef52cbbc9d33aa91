//go:build e2e && linux

package clouds_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/tools/clouds"
)

const starterDir = "../../internal/convert/setup/starter"

type document = map[string]any

// TestStarterPack has each real provider plan testdata/PROVIDER.tf, and the deletion of every type that the
// pack protects. The pack must deny exactly the resources with "bad" in their address.
func TestStarterPack(t *testing.T) {
	for _, provider := range []string{"azurerm", "google", "kubernetes"} {
		t.Run(provider, func(t *testing.T) {
			s := startServices(t)
			rules, err := filepath.Abs(filepath.Join(starterDir, "rules", provider+".yaml"))
			s.check(err)
			changes := s.planExamples(provider, rules)

			var lines []string
			for _, change := range changes {
				line, err := json.Marshal(change)
				s.check(err)
				lines = append(lines, string(line))
			}
			plan := `{"format_version": "1.2", "errored": false, "planned_values": {}, "resource_changes": [` + "\n" + strings.Join(lines, ",\n") + "\n]}\n"
			if testkit.IsUpdating() {
				s.check(os.WriteFile(filepath.Join(starterDir, "rules_test", provider+".json"), []byte(plan), 0o644))
			}

			findings, _ := s.command(s.installed("assize"), "policy", "check", s.writeFile(plan), "--rules", rules, "--json").CombinedOutput()
			for _, change := range changes {
				address := fmt.Sprintf("%q", change["address"])
				if denied := strings.Contains(string(findings), address); denied != strings.Contains(address, "bad") {
					t.Errorf("%s: denied is %t", address, denied)
				}
			}
		})
	}
}

// planExamples returns the resource changes.
func (s *services) planExamples(provider, rules string) []document {
	examples, err := os.ReadFile("testdata/" + provider + ".tf")
	s.check(err)
	block := map[string]string{"azurerm": clouds.AzureProvider, "google": s.GoogleProvider()}[provider]
	if provider == "kubernetes" {
		s.startClusters(firstCluster)
		block = fmt.Sprintf("provider \"kubernetes\" { config_path = %q }\n", s.writeKubeconfig(firstCluster))
	}
	s.check(os.WriteFile(filepath.Join(s.dir, "main.tf"), append(examples, block...), 0o644))

	tofu := s.installed("tofu")
	s.run(tofu, "init")
	s.writeProtectedState(provider, rules)
	if provider == "kubernetes" { // the state of a manifest cannot be made up
		s.run(tofu, "apply", "-auto-approve", "-var=existing=true", "-target=kubernetes_manifest.deleted")
	}
	s.run(tofu, "plan", "-refresh=false", "-out=plan")
	var plan struct {
		Changes []document `json:"resource_changes"`
	}
	s.check(json.Unmarshal([]byte(s.run(tofu, "show", "-json", "plan")), &plan))
	return plan.Changes
}

var protectedType = regexp.MustCompile(`(?m)^    - (\w+)$`)

// writeProtectedState writes a state with an object of each listed type. The provider refuses a type that it does not have.
func (s *services) writeProtectedState(provider, rules string) {
	var schemas struct {
		Providers map[string]struct {
			Resources map[string]struct{ Version int } `json:"resource_schemas"`
		} `json:"provider_schemas"`
	}
	s.check(json.Unmarshal([]byte(s.run(s.installed("tofu"), "providers", "schema", "-json")), &schemas))
	text, err := os.ReadFile(rules)
	s.check(err)

	var resources []document
	for address, schema := range schemas.Providers {
		for _, match := range protectedType.FindAllStringSubmatch(string(text), -1) {
			instance := document{"schema_version": schema.Resources[match[1]].Version, "attributes": document{"id": "old"}}
			resources = append(resources, document{
				"mode": "managed", "type": match[1], "name": "bad_delete", "provider": fmt.Sprintf("provider[%q]", address), "instances": []document{instance},
			})
		}
	}
	state, err := json.Marshal(document{"version": 4, "serial": 1, "lineage": provider, "resources": resources})
	s.check(err)
	s.check(os.WriteFile(filepath.Join(s.dir, "terraform.tfstate"), state, 0o600))
}
