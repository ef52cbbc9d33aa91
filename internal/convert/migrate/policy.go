package migrate

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// explainLanguage says why a policy or set that is not OPA's is left out.
func explainLanguage(r origin.Resource) string {
	language := fmt.Sprintf("the policy kind %.40q", r.Text("kind"))
	switch r.Text("kind") {
	case "", "sentinel":
		language = "Sentinel"
	case "tfpolicy":
		language = "Terraform policy"
	}
	return language + " is not supported, so it is NOT enforced; rewrite it as rules, Rego or CUE"
}

func isOPA(r origin.Resource) bool { return r.Text("kind") == "opa" }

// enforcementOf returns a policy's enforcement level, which the older form of the API gives in the list "enforce".
func enforcementOf(policy origin.Resource) string {
	level := policy.Text("enforcement-level")
	if enforce := policy.List("enforce"); level == "" && len(enforce) > 0 {
		first, _ := enforce[0].(map[string]any)
		level, _ = first["mode"].(string)
	}
	return level
}

// mayBlock reports whether a set can stop a run. The API does not give the levels in a set's files, so they may.
func (p *pass) mayBlock(set origin.Resource) bool {
	mandatory := func(id string) bool {
		return !slices.ContainsFunc(p.policies, func(policy origin.Resource) bool { return policy.ID == id && enforcementOf(policy) == "advisory" })
	}
	hasFiles := set.One("current-version").ID != "" || repositoryOf(set) != ""
	return hasFiles || slices.ContainsFunc(set.Many("policies"), mandatory)
}

func (p *pass) copyPolicies(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "policies")
	if err != nil {
		return err
	}
	for _, policy := range p.policies {
		if !isOPA(policy) {
			p.recordOmission(kindPolicy, policy.Name(), explainLanguage(policy))
			continue
		}
		attributes := pickAttributes(policy.Attributes, "name", "description", "kind", "query")
		if level := enforcementOf(policy); level != "" {
			attributes["enforcement-level"] = level
		}
		o := object{kind: kindPolicy, name: policy.Name(), sourceID: policy.ID, collection: p.destination.organisationPath("policies"), members: "policies", optional: []string{"description"},
			Resource: origin.Resource{Type: "policies", Attributes: attributes}}
		stored, ok := p.ensureObject(ctx, o, takeMatch(&existing, matchName(o.name)))
		p.held[policy.ID] = !ok || !p.checkError(kindUpload, o.name, p.copyPolicyCode(ctx, policy, stored))
	}
	p.noteUnmatched(kindPolicy, existing)
	return nil
}

const policyMax = 4 << 20 // the destination's limit on the size of a policy, in bytes

func (p *pass) copyPolicyCode(ctx context.Context, policy, stored origin.Resource) error {
	body, err := p.source.Download(ctx, joinPath("policies", policy.ID, "download"))
	if isHidden(err) {
		if !slices.Contains(p.SourceLacks, "policy-code") {
			return unreadableError("policy-code", err)
		}
		p.recordOmission(kindUpload, policy.Name(), "the source has no code for it; without code, runs that it applies to fail")
		return nil
	}
	if err != nil {
		return err
	}
	defer body.Close()
	code, err := io.ReadAll(io.LimitReader(body, policyMax+1))
	if err != nil {
		return problem.New(api.Unavailable, "the download was interrupted: %w", err)
	}
	path := "/api/v2/" + joinPath("policies", stored.ID)
	upload := func() error { return p.destination.uploadBytes(ctx, path+"/upload", bytes.NewReader(code)) }
	if len(stored.List("enforce")) == 0 { // the API lists "enforce" only once the policy has code
		return p.applyChange(kindUpload, policy.Name(), created, upload)
	}
	res, err := p.destination.Do(ctx, http.MethodGet, path+"/download", "", nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	have, err := io.ReadAll(io.LimitReader(res.Body, policyMax))
	if err != nil || res.StatusCode != http.StatusOK {
		return problem.New(api.Unavailable, "%s did not return the code to compare with (HTTP %d)", p.destination.Address(), res.StatusCode)
	}
	var different []string
	if !bytes.Equal(have, code) {
		different = []string{"code"}
	}
	return p.replaceIfAllowed(kindUpload, policy.Name(), different, upload)
}

func (p *pass) copyPolicySets(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "policy-sets")
	if err != nil {
		return err
	}
	for _, set := range p.policySets {
		if !isOPA(set) {
			p.recordOmission(kindPolicySet, set.Name(), explainLanguage(set))
		} else if !p.copyPolicySet(ctx, set, takeMatch(&existing, matchName(set.Name()))) && !p.isRemoved(set.ID) {
			p.holdScope(set)
		}
		if p.mayBlock(set) && !p.isRemoved(set.ID) {
			p.holdUnenforced(set)
		}
	}
	p.noteUnmatched(kindPolicySet, existing)
	return nil
}

// copyPolicySet copies a policy set. It returns false if the copy does not enforce everything that the source's set
// does.
func (p *pass) copyPolicySet(ctx context.Context, set, existing origin.Resource) bool {
	o := object{kind: kindPolicySet, name: set.Name(), sourceID: set.ID, collection: p.destination.organisationPath("policy-sets"), members: "policy-sets", optional: []string{"description", "overridable"},
		Resource: origin.Resource{Type: "policy-sets", Attributes: pickAttributes(set.Attributes, "name", "description", "kind", "global", "overridable")}}
	stored, ok := p.ensureObject(ctx, o, existing)
	if !ok {
		return false
	}
	p.noteIneffective(kindPolicySet, o.name, "policy-sets", pickAttributes(set.Attributes, "policy-tool-version", "agent-enabled"))
	if len(set.List("tag-selectors")) > 0 {
		p.recordOmission(kindPolicySet, o.name, "tag selectors are not supported, so it is NOT enforced on the workspaces that only they select")
	}
	for _, id := range set.Many("policies") {
		if p.isRemoved(id) {
			continue
		}
		if p.idOf(id) == "" {
			ok = p.checkError(kindPolicySet, o.name, uncopiedError(kindPolicy, p.nameOf(id)))
		}
		ok = ok && !p.held[id]
	}
	for _, each := range []struct{ relation, kind string }{
		{"policies", "policies"}, {"workspace-exclusions", "workspaces"}, {"project-exclusions", "projects"}, {"workspaces", "workspaces"}, {"projects", "projects"},
	} {
		if each.relation == "policies" && !p.isListed(kindPolicy, p.source.ID) {
			continue
		}
		if set.Flag("global") && (each.relation == "workspaces" || each.relation == "projects") {
			continue
		}
		ok = p.copyRelationship(ctx, joinPath("policy-sets", stored.ID, "relationships", each.relation), each.kind,
			link{kind: kindAttachment, owner: "policy set " + o.name + " " + each.relation, have: stored.Many(each.relation), want: set.Many(each.relation),
				anyTarget: each.relation == "policies"}) && ok
	}
	if p.PolicySets[o.name] == "" {
		ok = p.copyRepository(ctx, follower{name: "policy set " + o.name, path: joinPath("policy-sets", stored.ID), source: set, stored: stored,
			settings: []string{"policies-path", "policy-update-patterns"}}) && ok
	} else if repositoryOf(set) != "" {
		p.recordOmission(kindRepository, "policy set "+o.name, "--policy-set supplies its files instead")
	}
	return p.checkError(kindUpload, "policy set "+o.name, p.copyPolicySetVersion(ctx, set, stored)) && ok
}

// copyPolicySetVersion takes the files of a versioned set from a directory or from the source.
func (p *pass) copyPolicySetVersion(ctx context.Context, set, stored origin.Resource) error {
	name, dir, version := "policy set "+set.Name(), p.PolicySets[set.Name()], set.One("current-version").ID
	repository, current := repositoryOf(set), stored.One("current-version").ID
	var open func() (io.ReadCloser, error)
	switch {
	case dir == "" && version == "" && repository == "":
		if current != "" {
			p.noteSurplus(kindUpload, name, "the source has no uploaded files, but these are still enforced; delete the set with assize policy delete, and copy again")
		}
		return nil
	case current != "" && dir == "" && repository != "":
		p.recordOmission(kindUpload, name, reasonFromRepository)
		return nil
	case dir != "":
		packed, err := packPolicySet(dir)
		if err != nil {
			return err
		}
		open = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed)), nil }
	// Upload nothing for a set that follows a repository: the server publishes its version from there. Until then, the
	// set blocks runs.
	case repository != "":
		if !p.isConnected(repository) {
			p.recordOmission(kindUpload, name, "it blocks runs until its repository is connected")
		}
		return nil
	case p.source.Assize:
		open = func() (io.ReadCloser, error) {
			return p.source.Download(ctx, joinPath("policy-set-versions", version, "download"))
		}
	case current != "":
		p.recordOmission(kindUpload, name, "the source's API does not return uploaded files, so they were not compared; pass them as --policy-set NAME=DIR")
		return nil
	default:
		return problem.New(api.NotFound, "the source's API does not return uploaded files").WithHint("pass them as --policy-set NAME=DIR")
	}
	upload := func() error {
		return p.transferArchive(ctx, open, func() (string, error) { return p.destination.createPolicySetVersion(ctx, stored.ID) })
	}
	if current == "" {
		return p.applyChange(kindUpload, name, created, upload)
	}
	different, err := p.compareArchives(ctx, open, joinPath("/api/v2/policy-set-versions", current, "download"))
	if err != nil {
		return err
	}
	return p.replaceIfAllowed(kindUpload, name, different, upload)
}

// packPolicySet leaves out hidden files, such as .git.
func packPolicySet(dir string) ([]byte, error) {
	files := os.DirFS(dir)
	var names []string
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case strings.HasPrefix(entry.Name(), ".") && entry.IsDir():
			return fs.SkipDir
		case !strings.HasPrefix(entry.Name(), "."):
			names = append(names, name)
		}
		return nil
	})
	if err == nil && !slices.Contains(names, "policies.hcl") && !slices.Contains(names, "policies.json") {
		return nil, problem.New(api.Invalid, "%s has no policies.hcl or policies.json", dir).WithHint("pass the directory with that file")
	}
	var packed bytes.Buffer
	if err == nil {
		err = archive.Pack(&packed, files, names)
	}
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the policy set in %s: %w", dir, err)
	}
	return packed.Bytes(), nil
}
