package git

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A Version is a file as one commit has it.
type Version struct {
	Commit, Path, Content string
	Parent                string // the commit's first parent, if the commit changed the file
}

// ListTips returns the commits of the base ref, which may be "", and of the default branch, each as
// it is here and as it was fetched.
func (c *Checkout) ListTips(ctx context.Context, ref string, event Event) ([]string, error) {
	branch, _ := c.defaultBranch(ctx, event) // a repository need not have one
	if ref == "" && event.Base+event.Before != "" {
		ref, _ = c.targetBranch(ctx, event)
	}

	var names strings.Builder
	for _, name := range []string{ref, branch} {
		short := strings.TrimPrefix(branchName(name), "origin/")
		if name != "" {
			fmt.Fprintf(&names, "%s^{commit}\nrefs/heads/%s\nrefs/remotes/origin/%[2]s\n", name, short)
		}
	}
	out, err := c.gitWithInput(ctx, strings.NewReader(names.String()), "cat-file", "--batch-check=%(objectname)")

	var tips []string
	for line := range strings.SplitSeq(out, "\n") {
		if isCommit(line) && !slices.Contains(tips, line) {
			tips = append(tips, line)
		}
	}
	return tips, err
}

// FindFiles returns the files of the work tree that have a base name and contain word.
func (c *Checkout) FindFiles(ctx context.Context, base, word string) ([]string, error) {
	return c.grepFiles(ctx, base, word, "--untracked")
}

func (c *Checkout) grepFiles(ctx context.Context, base, word string, where ...string) ([]string, error) {
	grep := []string{"--no-literal-pathspecs", "grep", "-l", "-z", "--no-color", "--no-full-name", "--no-recurse-submodules", "-F", "-e", word}
	out, err := c.runGit(ctx, slices.Concat(grep, where, []string{"--", ":(glob)**/" + base})...)
	if exitCode(err) == 1 { // no match
		return nil, nil
	}
	return splitNUL(out), err
}

// FindVersions is [Checkout.FindFiles] for the last limit commits of each tip, along first parents.
// The newest versions come first.
func (c *Checkout) FindVersions(ctx context.Context, tips []string, base, word string, limit int) (versions []Version, _ error) {
	if len(tips) == 0 {
		return nil, nil
	}
	current, err := c.grepFiles(ctx, base, word, tips...)
	if err != nil {
		return nil, err
	}
	for _, found := range current {
		commit, name, _ := strings.Cut(found, ":")
		versions = append(versions, Version{Commit: commit, Path: name})
	}

	edited, err := c.listEditedVersions(ctx, tips, base, limit)
	if err != nil {
		return nil, err
	}
	versions = append(versions, edited...)
	if err := c.readVersions(ctx, versions); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(versions, func(v Version) bool { return !strings.Contains(v.Content, word) }), nil
}

// listEditedVersions returns both sides of each edit, without their content.
func (c *Checkout) listEditedVersions(ctx context.Context, tips []string, base string, limit int) (versions []Version, _ error) {
	var pairs strings.Builder
	parents := map[string]string{}
	for _, tip := range tips {
		out, err := c.runGit(ctx, "rev-list", "--first-parent", "-n", strconv.Itoa(limit+1), tip, "--")
		if err != nil {
			return nil, err
		}
		for line := strings.Fields(out); len(line) > 1; line = line[1:] {
			if parents[line[0]] == "" {
				parents[line[0]] = line[1]
				fmt.Fprintln(&pairs, line[0], line[1])
			}
		}
	}

	out, err := c.gitWithInput(ctx, strings.NewReader(pairs.String()),
		"--no-literal-pathspecs", "diff-tree", "--stdin", "-r", "-z", "--name-only", "--relative", "--no-renames", "--", ":(glob)**/"+base)
	var commit string
	for _, field := range splitNUL(out) {
		if isCommit(field) {
			commit = field
		} else {
			versions = append(versions, Version{Commit: commit, Path: field, Parent: parents[commit]}, Version{Commit: parents[commit], Path: field})
		}
	}
	return versions, err
}

// readVersions leaves the content of a missing file empty.
func (c *Checkout) readVersions(ctx context.Context, versions []Version) error {
	if len(versions) == 0 {
		return nil
	}
	var names strings.Builder
	for _, v := range versions {
		// A newline would break git's batch input. Dropping it is safe, because no stack's path has one.
		fmt.Fprintf(&names, "%s:./%s\n", v.Commit, strings.ReplaceAll(v.Path, "\n", ""))
	}
	rest, err := c.gitWithInput(ctx, strings.NewReader(names.String()), "cat-file", "--batch=%(objectsize)")
	for i := range versions {
		var header string
		header, rest, _ = strings.Cut(rest, "\n")
		if size, missing := strconv.Atoi(header); missing == nil && size < len(rest) {
			versions[i].Content, rest = rest[:size], rest[size+1:]
		}
	}
	return err
}

// ListBeforeEdits returns the first parents of the last limit commits that changed one of paths, or
// anything if there are none.
func (c *Checkout) ListBeforeEdits(ctx context.Context, tip string, limit int, paths ...string) (commits []string, _ error) {
	out, err := c.runGit(ctx, append([]string{"log", "--first-parent", "--format=%P", "-n", strconv.Itoa(limit), tip, "--"}, paths...)...)
	for line := range strings.Lines(out) {
		if parents := strings.Fields(line); len(parents) > 0 {
			commits = append(commits, parents[0])
		}
	}
	return commits, err
}
