package migratetest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"maps"
	"slices"
)

// The sensitive values that every workspace's state was applied with.
const (
	Password = "it's #1: secret" // only the workspace named network uses this value
	APIToken = "token-of-the-set"
)

// Policy is the code of the organisation's OPA policy.
const Policy = "package terraform.baseline\n\ndeny contains \"no deletes\" if input.plan.resource_changes[_].change.actions[_] == \"delete\"\n"

const organisation = "organizations/acme"

func toOne(kind, id string) object { return object{"data": object{"type": kind, "id": id}} }

func toMany(kind string, ids ...string) object {
	all := []object{}
	for _, id := range ids {
		all = append(all, object{"type": kind, "id": id})
	}
	return object{"data": all}
}

func newResource(kind, id string, attributes, relationships object) object {
	return object{"type": kind, "id": id, "attributes": attributes, "relationships": relationships}
}

func (s *Source) addResource(list, kind, id string, attributes, relationships object) object {
	r := newResource(kind, id, attributes, relationships)
	s.lists[list] = append(s.lists[list], r)
	return r
}

// addVariable adds a variable to a list. A nil value makes it sensitive, because the API never returns a sensitive
// value.
func (s *Source) addVariable(list, category, key string, value any, hcl bool) {
	s.addResource(list, "vars", fmt.Sprint("var-", len(s.lists), "-", key), object{"key": key, "value": value, "sensitive": value == nil,
		"category": category, "hcl": hcl, "description": nil}, nil)
}

func (s *Source) addOrganisation() {
	s.single[organisation] = newResource("organizations", "acme", object{"name": "acme", "permissions": object{"can-update": true}}, nil)
	s.addResource(organisation+"/projects", "projects", "prj-default", object{"name": "Default Project", "description": nil}, nil)
	s.addResource(organisation+"/projects", "projects", "prj-platform", object{"name": "Platform", "description": "Shared services"}, nil)
	for _, list := range []string{"projects/prj-default/tag-bindings", "projects/prj-default/notification-configurations", "projects/prj-platform/notification-configurations"} {
		s.lists[list] = nil
	}
	s.addResource("projects/prj-platform/tag-bindings", "tag-bindings", "tb-cost", object{"key": "cost-centre", "value": "42"}, nil)
	s.addResource(organisation+"/agent-pools", "agent-pools", "apool-dc", object{"name": "datacentre", "organization-scoped": false},
		object{"allowed-workspaces": toMany("workspaces", "ws-unused")})
	s.addResource(organisation+"/ssh-keys", "ssh-keys", "sshkey-deploy", object{"name": "deploy"}, nil)
	s.addResource(organisation+"/tasks", "tasks", "task-scan", object{"name": "scanner"}, nil)
	s.addTeams()
	s.addWorkspaces()
	s.addSets()

	s.addResource(organisation+"/registry-modules", "registry-modules", "mod-vpc", object{"name": "vpc", "provider": "aws", "namespace": "acme", "registry-name": "private",
		"vcs-repo":         object{"identifier": "acme/terraform-aws-vpc", "branch": "", "tags": true, "ingress-submodules": true, "oauth-token-id": "ot-source"},
		"version-statuses": []object{{"version": "1.0.0", "status": "ok"}, {"version": "1.1.0", "status": "ok"}, {"version": "2.0.0", "status": "reg_ingress_failed"}}}, nil)
	s.addResource(organisation+"/registry-modules", "registry-modules", "mod-eks", object{"name": "eks", "provider": "aws", "namespace": "community", "registry-name": "public"}, nil)
	for _, version := range []string{"1.0.0", "1.1.0"} {
		s.blobs["/api/registry/v1/modules/acme/vpc/aws/"+version+"/download"] = Archive("main.tf", "# "+version+"\n")
	}
}

func (s *Source) addTeams() {
	s.addResource(organisation+"/teams", "teams", "team-owners", object{"name": "owners", "visibility": "organization",
		"organization-access": object{"manage-workspaces": true, "manage-projects": true, "manage-policy-overrides": true, "manage-teams": true}}, nil)
	s.addResource(organisation+"/teams", "teams", "team-developers", object{"name": "developers", "visibility": "secret", "sso-team-id": nil,
		"organization-access": object{"manage-workspaces": false, "read-workspaces": false}}, nil)
	const members = organisation + "/organization-memberships"
	for name, team := range map[string]string{"ada": "team-owners", "bob": "team-developers"} {
		s.addResource(members, "organization-memberships", "ou-"+name, object{"status": "active"}, object{"user": toOne("users", "user-"+name), "teams": toMany("teams", team)})
		s.included[members+" user"] = append(s.included[members+" user"], newResource("users", "user-"+name, object{"username": name, "email": name + "@example.com"}, nil))
	}
	s.lists["team-projects prj-default"] = nil
	s.addResource("team-projects prj-platform", "team-projects", "tprj-1", object{"access": "read", "project-access": object{"settings": "read"}},
		object{"team": toOne("teams", "team-developers")})
}

func (s *Source) addWorkspaces() {
	s.addWorkspace("network", object{"auto-apply": true, "description": "The VPC"}, object{"project": toOne("projects", "prj-platform")})
	s.addVariable("workspaces/ws-network/vars", "terraform", "password", nil, false)
	s.addResource("workspaces/ws-network/relationships/remote-state-consumers", "workspaces", "ws-app", object{"name": "app"}, nil)
	s.addResource("workspaces/ws-network/notification-configurations", "notification-configurations", "nc-hook", object{"name": "hook", "enabled": false,
		"destination-type": "generic", "url": "https://127.0.0.1:9/hook", "token": nil, "triggers": []string{"run:errored"}}, nil)
	s.addResource("workspaces/ws-network/notification-configurations", "notification-configurations", "nc-mail", object{"name": "mail", "enabled": true,
		"destination-type": "email", "url": nil, "triggers": []string{"run:errored"}}, object{"users": toMany("users", "user-bob")})
	s.addResource("team-workspaces ws-network", "team-workspaces", "tws-custom", object{"access": "custom", "runs": "plan", "variables": "read",
		"state-versions": "read", "sentinel-mocks": "none", "workspace-locking": true, "run-tasks": false}, object{"team": toOne("teams", "team-owners")})

	s.addWorkspace("app", object{"trigger-patterns": []string{"/envs/**"}, "queue-all-runs": false,
		"vcs-repo": object{"identifier": "acme/infra", "branch": "main", "ingress-submodules": false, "oauth-token-id": "ot-source", "webhook-url": "https://127.0.0.1:9/webhook"}}, nil)
	s.addResource("workspaces/ws-app/run-triggers inbound", "run-triggers", "rt-1", nil, object{"sourceable": toOne("workspaces", "ws-network")})

	s.addWorkspace("unused", object{"execution-mode": "agent", "resource-count": 0}, object{"agent-pool": toOne("agent-pools", "apool-dc"),
		"ssh-key": toOne("ssh-keys", "sshkey-deploy"), "current-state-version": object{"data": nil}, "current-configuration-version": object{"data": nil}})
	for i := range s.Workspaces {
		name := fmt.Sprintf("service-%04d", i)
		s.addWorkspace(name, nil, nil)
		for j := range 8 { // with the two from addWorkspace, each workspace has ten variables
			s.addVariable("workspaces/ws-"+name+"/vars", "env", fmt.Sprint("SETTING_", j), fmt.Sprint("value ", j), false)
		}
	}
}

const configuration = `variable "region" {}
variable "zones" { type = list(string) }
variable "owner" {}
variable "token" {}
variable "password" { default = "none" }
resource "terraform_data" "this" {
  input = join("/", concat([var.region, var.owner, var.token, var.password], var.zones))
}
`

func (s *Source) addWorkspace(name string, attributes, relationships object) {
	id := "ws-" + name
	a := object{"name": name, "description": nil, "execution-mode": "remote", "terraform-version": ">= 1.5.0", "working-directory": "envs/prod",
		"auto-apply": false, "allow-destroy-plan": true, "speculative-enabled": true, "file-triggers-enabled": true, "global-remote-state": false,
		"inherits-project-auto-destroy": true, "locked": false, "resource-count": 1, "tag-names": []string{"legacy"}, "vcs-repo": nil,
		"permissions": object{"can-read-state-versions": true}}
	r := object{"project": toOne("projects", "prj-default"), "effective-tag-bindings": toMany("effective-tag-bindings", "etb-"+name),
		"current-state-version": toOne("state-versions", "sv-"+name), "current-configuration-version": toOne("configuration-versions", "cv-"+name)}
	maps.Copy(a, attributes)
	maps.Copy(r, relationships)
	s.single["workspaces/"+id] = s.addResource(organisation+"/workspaces", "workspaces", id, a, r)
	const includes = organisation + "/workspaces effective_tag_bindings,current_run,current_run.configuration_version"
	s.included[includes] = append(s.included[includes], newResource("effective-tag-bindings", "etb-"+name, object{"key": "env", "value": "prod"}, nil))
	for _, list := range []string{"notification-configurations", "run-triggers inbound", "relationships/remote-state-consumers"} {
		s.lists["workspaces/"+id+"/"+list] = nil
	}
	s.addVariable("workspaces/"+id+"/vars", "terraform", "region", "eu-west-1", false)
	s.addVariable("workspaces/"+id+"/vars", "terraform", "zones", `["a", "b"]`, true)
	s.addResource("team-workspaces "+id, "team-workspaces", "tws-"+name, object{"access": "write", "runs": "apply"}, object{"team": toOne("teams", "team-developers")})
	if a["resource-count"] == 0 {
		return
	}
	s.blobs["/api/v2/configuration-versions/cv-"+name+"/download"] = Archive("envs/prod/main.tf", configuration)
	addRun := func(status, version string) {
		run := s.addResource("workspaces/"+id+"/runs", "runs", "run-"+version, object{"status": status, "has-changes": true},
			object{"configuration-version": toOne("configuration-versions", version)})
		if r["current-run"] == nil { // the newest run is added first, and becomes the current run
			r["current-run"] = toOne("runs", "run-"+version)
			s.single["workspaces/"+id]["relationships"] = r
			s.included[includes] = append(s.included[includes], run)
		}
	}
	if name == "network" { // this workspace's newest upload was discarded, so a migration must not copy it
		r["current-configuration-version"] = toOne("configuration-versions", "cv-discarded")
		addRun("discarded", "cv-discarded")
	}
	addRun("applied", "cv-"+name)
	for serial := 1; serial <= 3; serial++ {
		s.addState(name, serial)
	}
}

// State returns a version of a workspace's state, for which its configuration plans no change.
func State(workspace string, serial int) string {
	password := "none"
	if workspace == "network" {
		password = Password
	}
	value := fmt.Sprintf(`{"value":%q,"type":"string"}`, "eu-west-1/platform/"+APIToken+"/"+password+"/a/b")
	return fmt.Sprintf(`{"version":4,"terraform_version":"1.9.8","serial":%d,"lineage":"lineage-%s","outputs":{},"resources":[{"mode":"managed",`+
		`"type":"terraform_data","name":"this","provider":"provider[\"terraform.io/builtin/terraform\"]","instances":[{"schema_version":0,`+
		`"attributes":{"id":"1","input":%s,"output":%[3]s,"triggers_replace":null},"sensitive_attributes":[]}]}]}`, serial, workspace, value)
}

// Apply gives a workspace a new state version.
func (s *Source) Apply(workspace string, serial int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addState(workspace, serial)
}

func (s *Source) addState(workspace string, serial int) {
	id := fmt.Sprint("sv-", workspace, "-", serial)
	path := "/api/state-versions/" + id + "/hosted_state"
	s.blobs[path] = []byte(State(workspace, serial))
	version := newResource("state-versions", id, object{"serial": serial, "status": "finalized", "hosted-state-download-url": s.server.URL + path}, nil)
	s.single["workspaces/ws-"+workspace+"/current-state-version"] = version
	s.lists["state-versions "+workspace] = slices.Insert(s.lists["state-versions "+workspace], 0, version)
}

func (s *Source) addSets() {
	s.addResource(organisation+"/varsets", "varsets", "varset-common", object{"name": "common", "global": true, "priority": false},
		object{"parent": toOne("organizations", "acme")})
	s.addVariable("varsets/varset-common/relationships/vars", "terraform", "owner", "platform", false)
	s.addVariable("varsets/varset-common/relationships/vars", "env", "TF_VAR_token", nil, false)
	s.addResource(organisation+"/varsets", "varsets", "varset-platform", object{"name": "platform", "global": false, "priority": true},
		object{"parent": toOne("projects", "prj-platform"), "workspaces": toMany("workspaces", "ws-network"), "projects": toMany("projects")})
	s.addVariable("varsets/varset-platform/relationships/vars", "env", "TIER", "core", true)

	s.addResource(organisation+"/policies", "policies", "pol-opa", object{"name": "no-deletes", "kind": "opa", "query": "data.terraform.baseline.deny",
		"enforcement-level": "mandatory"}, nil)
	s.blobs["/api/v2/policies/pol-opa/download"] = []byte(Policy)
	s.addResource(organisation+"/policies", "policies", "pol-sentinel", object{"name": "cost-limit", "kind": "sentinel", "enforcement-level": "hard-mandatory"}, nil)
	s.addResource(organisation+"/policy-sets", "policy-sets", "polset-baseline", object{"name": "baseline", "kind": "opa", "global": true, "overridable": true},
		object{"policies": toMany("policies", "pol-opa"), "workspace-exclusions": toMany("workspaces", "ws-unused")})
	s.addResource(organisation+"/policy-sets", "policy-sets", "polset-uploaded", object{"name": "uploaded", "kind": "opa", "global": false, "versioned": true},
		object{"workspaces": toMany("workspaces", "ws-app"), "current-version": toOne("policy-set-versions", "polsetver-1")})
	s.addResource(organisation+"/policy-sets", "policy-sets", "polset-vcs", object{"name": "from-git", "kind": "opa", "global": false, "versioned": true,
		"policies-path": "/production", "vcs-repo": object{"identifier": "acme/policies", "branch": "main", "oauth-token-id": "ot-source"}},
		object{"workspaces": toMany("workspaces", "ws-unused"), "current-version": toOne("policy-set-versions", "polsetver-2")})
	s.addResource(organisation+"/policy-sets", "policy-sets", "polset-sentinel", object{"name": "costs", "kind": "sentinel", "global": true}, nil)
}

// AttachSet gives a workspace a new variable set, whose variable "set" has the set's name as its value.
func (s *Source) AttachSet(workspace, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addResource(organisation+"/varsets", "varsets", "varset-"+name, object{"name": name}, object{"workspaces": toMany("workspaces", "ws-"+workspace)})
	s.addVariable("varsets/varset-"+name+"/relationships/vars", "terraform", "set", name, false)
}

// PolicyFiles returns the files of the policy set "uploaded", which the API does not serve.
func PolicyFiles() map[string]string {
	return map[string]string{"baseline.rego": Policy, "policies.hcl": "policy \"no-deletes\" {\n  query = \"data.terraform.baseline.deny\"\n}\n"}
}

// Archive returns a tar.gz with one file.
func Archive(name, content string) []byte {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	files := tar.NewWriter(compressed)
	// Writes to memory do not fail.
	_ = files.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))})
	_, _ = files.Write([]byte(content))
	_ = files.Close()
	_ = compressed.Close()
	return out.Bytes()
}
