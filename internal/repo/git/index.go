package git

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An index holds the relevant parts of Git's index: files that git was told to skip, and submodule
// directories.
type index struct {
	hidden     []string // files that git assumes to be unchanged, whatever they hold
	absent     []string // files that are in the index but are not checked out
	submodules []string
}

// readIndex reads the index below the checkout's directory.
func (c *Checkout) readIndex(ctx context.Context) (index, error) {
	var all index
	out, err := c.runGit(ctx, "ls-files", "-z", "-v", "--stage")
	if err != nil {
		return all, err
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(out, "\x00"), "\x00") {
		if line == "" {
			continue
		}
		about, name, ok := strings.Cut(line, "\t")
		words := strings.Fields(about)
		if !ok || len(words) != 4 {
			return all, problem.New(api.Internal, "unexpected git ls-files output: %q", line)
		}
		tag, mode := words[0], words[1]
		if mode == modeSubmodule {
			all.submodules = append(all.submodules, name)
		}
		skipped := strings.EqualFold(tag, "S")
		if !skipped && tag == strings.ToUpper(tag) {
			continue
		}
		if _, err := os.Lstat(filepath.Join(c.dir, filepath.FromSlash(name))); skipped && err != nil {
			all.absent = append(all.absent, name)
		} else {
			all.hidden = append(all.hidden, name)
		}
	}
	return all, nil
}

// filterOverrides turns off the filters that the configuration names, here and in submodules: they are
// programs, and git runs them to compare a file. A file that only a filter would restore counts as
// changed if git compares its content (docs/concepts/scan.md#changed-paths). The result is for the
// environment of git.
func (c *Checkout) filterOverrides(ctx context.Context, submodules []string) ([]string, error) {
	drivers := map[string]bool{}
	if err := c.collectFilters(ctx, submodules, drivers, map[string]bool{}); err != nil {
		return nil, err
	}
	var env []string
	n, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT")) // git rejects non-numeric values
	for driver := range drivers {
		for _, setting := range [][2]string{{"clean", ""}, {"process", ""}, {"required", "false"}} {
			env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=filter.%s.%s", n, driver, setting[0]), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n, setting[1]))
			n++
		}
	}
	if env != nil {
		env = append(env, fmt.Sprintf("GIT_CONFIG_COUNT=%d", n))
	}
	return env, nil
}

// collectFilters collects filter names. seen holds the visited directories, since links may form cycles.
func (c *Checkout) collectFilters(ctx context.Context, submodules []string, drivers, seen map[string]bool) error {
	out, err := c.runGit(ctx, "config", "-z", "--name-only", "--get-regexp", `^filter\..*\.(clean|process)$`)
	if err != nil && exitCode(err) != 1 { // exit code 1 means that no filter is configured
		return err
	}
	for key := range strings.SplitSeq(out, "\x00") {
		if driver, ok := strings.CutPrefix(key, "filter."); ok {
			drivers[driver[:strings.LastIndexByte(driver, '.')]] = true
		}
	}
	for _, name := range submodules {
		dir, err := filepath.EvalSymlinks(filepath.Join(c.dir, filepath.FromSlash(name)))
		if err != nil || seen[dir] {
			continue
		}
		seen[dir] = true
		if !c.isPopulated(name) {
			continue
		}
		sub := &Checkout{dir: dir}
		in, err := sub.readIndex(ctx)
		if err != nil {
			return err
		}
		if err := sub.collectFilters(ctx, in.submodules, drivers, seen); err != nil {
			return err
		}
	}
	return nil
}

// ListAbsent returns the files that a sparse checkout leaves out, and the submodules that are not checked out. It
// returns nothing outside a checkout.
func (c *Checkout) ListAbsent(ctx context.Context) []string {
	index, _ := c.readIndex(ctx)
	return append(index.absent, slices.DeleteFunc(index.submodules, c.isPopulated)...)
}

// isPopulated reports whether a submodule is checked out.
func (c *Checkout) isPopulated(submodule string) bool {
	_, err := os.Lstat(filepath.Join(c.dir, filepath.FromSlash(submodule), ".git"))
	return err == nil
}
