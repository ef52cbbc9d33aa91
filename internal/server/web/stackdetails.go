package web

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

func detailsEditor(r *request, k stackPage) editor {
	return editor{action: "/details",
		fields: []editField{{name: "name", label: "Name"}, {name: "project", label: "Project"}, {name: "description", label: "Description"}, {name: "tags", label: "Tags", list: tagList}},
		read: func(v *postgres.View) (url.Values, error) {
			stored, err := v.Stack(r.ctx, r.who, k.ID)
			if err != nil {
				return nil, err
			}
			description, err := stackPage{Stack: stored}.Description()
			return url.Values{"name": {stored.Name}, "project": {stored.Project}, "description": {description}, "tags": {formatTags(stored.Tags...)}}, err
		}}
}

func (s *server) saveStackDetails(r *request, k stackPage) error {
	description, err := k.Description()
	tags, errTags := r.parseTags(k.Tags)
	if err := cmp.Or(err, errTags); err != nil {
		return err
	}
	d := control.StackDetails{Name: r.formField("name"), Description: r.editedProse("description", description), Project: cmp.Or(r.formField("project"), k.Project), Tags: tags}
	moves := d.Project != k.Project
	var before []control.Variable
	var unread error
	if moves {
		before, unread = s.control.EffectiveVariables(postgres.AsProbe(r.ctx), r.who, k.ID)
	}
	err = s.control.ChangeStackDetails(r.ifUnchanged(detailsEditor(r, k)), r.who, k.ID, d)
	notice := "Details saved."
	if d.Name != k.Name {
		notice = "Stack renamed. Update each cloud block, backend or remote state data source that uses its old name."
		if k.Status.Key != "" {
			notice += " Lists still show it under its key, " + k.Status.Key + "."
		}
	}
	if moves && err == nil {
		after, err := s.control.EffectiveVariables(postgres.AsProbe(r.ctx), r.who, k.ID)
		// The stack has already moved to the other project, so a failure to read its variables must not fail the form.
		if err != nil || unread != nil {
			notice += " The move may have changed the stack’s variables."
		} else {
			notice += describeMovedVariables(before, after)
		}
	}
	k.Name = d.Name
	return k.finishForm(err, "/settings", notice)
}

// describeMovedVariables returns a sentence on the variables that a move added, removed or replaced, if any.
func describeMovedVariables(before, after []control.Variable) string {
	all := slices.Concat(before, after)
	seen := map[string]int{}
	for _, v := range all {
		seen[v.ID]++
	}
	var keys []string
	for _, v := range all {
		if seen[v.ID] == 1 {
			keys = append(keys, v.Key)
		}
	}
	if len(keys) == 0 {
		return ""
	}
	slices.Sort(keys)
	return " The move changed the variables that the stack inherits: " + joinExcerpt(slices.Compact(keys)) + ". Check its Variables tab before the next run."
}

// joinExcerpt lists the first few names, and counts the others.
func joinExcerpt(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

func formatTags(tags ...postgres.Tag) string {
	var lines []string
	for _, t := range tags {
		if t.Value == "" {
			lines = append(lines, t.Key)
		} else {
			lines = append(lines, t.Key+"="+t.Value)
		}
	}
	return strings.Join(lines, "\n")
}

// parseTags parses lines of KEY or KEY=VALUE. A line that spells an existing tag keeps that tag,
// whose key may itself contain =.
func (r *request) parseTags(existing []postgres.Tag) (tags []postgres.Tag, _ error) {
	for _, line := range r.formLines("tags") {
		key, value, _ := strings.Cut(line, "=")
		tag := postgres.Tag{Key: strings.TrimSpace(key), Value: strings.TrimSpace(value)}
		if i := slices.IndexFunc(existing, func(t postgres.Tag) bool { return strings.TrimSpace(formatTags(t)) == line }); i >= 0 {
			tag = existing[i]
		} else if _, rest, _ := strings.Cut(value, ","); strings.Contains(key, ",") || strings.Contains(rest, "=") {
			return nil, problem.New(api.Invalid, "invalid tag %.100q: it looks like several tags", line).WithHint("put each tag on its own line")
		}
		tags = append(tags, tag)
	}
	return tags, nil
}

func linkEditor(r *request, k stackPage) editor {
	return editor{action: "/link",
		fields: []editField{{name: "repository", label: "Repository"}, {name: "branch", label: "Branch"}, {name: "directory", label: "Directory"},
			{name: "local", label: "Local execution, which saving turns off", hidden: true}},
		read: func(v *postgres.View) (url.Values, error) {
			links, err := v.VCSLinks(r.ctx, r.who, r.org.ID, k.ID)
			if err != nil {
				return nil, err
			}
			x, _, err := control.ReadRunSettings(r.ctx, v, r.who, k.ID)
			values := url.Values{"directory": {x.WorkingDirectory}}
			if len(links) > 0 {
				spec := links[0].Spec
				values = url.Values{"repository": {spec.Repository}, "branch": {spec.Branch}, "directory": {spec.Directory}}
			}
			return withChecks(values, map[string]bool{"local": k.Mode == run.ModeLocal}), err
		}}
}

func (s *server) saveStackLink(r *request, k stackPage) error {
	notice, edit := "The stack follows the repository.", func(l *vcslink.Link) {
		l.Repository, l.Branch, l.Directory = r.formField("repository"), r.formField("branch"), vcslink.CleanPath(r.formField("directory"))
	}
	if r.formField("repository") == "" && k.Link != nil {
		notice, edit = "The stack no longer follows a repository.", nil
	}
	saved, err := s.control.EditVCSLink(r.ifUnchanged(linkEditor(r, k)), r.who, r.org.Name, vcslink.Stack, k.Name, edit)
	// In local mode no push would start a run, so the stack switches to remote mode.
	if err == nil && edit != nil && k.Mode == run.ModeLocal {
		notice = "The stack follows the repository, and now has remote execution."
		err = s.control.ChangeRunSettings(r.ctx, r.who, k.ID, nil, func(x *run.Settings) { x.ChooseMode(run.ModeRemote) })
		saved.Mode = run.ModeRemote
	}
	if edit != nil {
		notice += " The branch is not checked yet: reload this page to see whether the server found it."
	}
	if edit != nil && saved.Obstacle() != "" {
		notice = "The link is saved, but has no effect yet: " + rewordLinkProblem(saved.Notice())
	}
	return k.finishForm(err, "/settings", notice)
}
