package job

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file records what init has installed, so that an approval rule can check updates of providers and modules
// (docs/reference/approval-rules.md#providers).

// packageFilesMax limits the files of one module's package that are recorded by name. The rest share one digest.
const packageFilesMax = 200

// sortLockedProviders finds out which entries of the lock file in dir the pull request leaves alone.
func (ph *planPhase) sortLockedProviders(dir string) error {
	if ph.keepsLock != nil { // an earlier init may have rewritten the file
		return nil
	}
	text, _ := readFile(ph.tree, path.Join(".", dir, lockFile)) // lockedProviders reports an unreadable file
	lock, _ := tfconfig.ParseLock(text)
	ph.keepsLock = map[string]bool{}
	if len(lock.Providers) == 0 {
		return nil
	}
	former, err := ph.readFormerCode()
	old, _ := tfconfig.ParseLock(former[path.Join(".", ph.Directory, lockFile)])
	for _, now := range lock.Providers {
		ph.keepsLock[now.Address] = !slices.ContainsFunc(old.Providers, func(was tfconfig.LockedProvider) bool {
			return was.Address == now.Address && !was.SelectsSame(now)
		})
	}
	return err
}

// recordInstalled writes the [plan.Installed] of a repository's stack.
func (ph *planPhase) recordInstalled(providers []provider) error {
	if ph.Repository == nil {
		return nil
	}
	installed := plan.Installed{Providers: map[string]plan.InstalledProvider{}, Files: map[string]map[string]string{}}
	for _, p := range providers {
		installed.Providers[tfconfig.ShortProviderSource(p.Source)] = plan.InstalledProvider{Version: p.Version, Voucher: ph.findVoucher(p)}
	}
	modules, err := ph.stack.Work.InstalledModules()
	if err != nil {
		return err
	}
	for _, m := range modules {
		if !m.Downloaded || !m.IsRemote() {
			continue
		}
		if installed.Files[m.Key], err = digestPackage(ph.module.FS(), path.Join(modulesDir, m.Key)); err != nil {
			return nil // without the record, no rule approves an update, and nothing else needs it
		}
	}
	return ph.writeJSON(installedFile, installed)
}

func (ph *planPhase) findVoucher(p provider) plan.Voucher {
	isProvider := func(name string) bool {
		return tfconfig.ShortProviderSource(name) == tfconfig.ShortProviderSource(p.Source)
	}
	switch {
	case ph.keepsLock[p.Source]:
		return plan.ByLockFile
	case ph.host == nil && ph.boot.ProviderMirror != "": // a CI job has its own CLI configuration
		return plan.ByMirror
	case slices.ContainsFunc(ph.stack.Console.Recorder.Signed, isProvider):
		return plan.BySignature
	}
	return ""
}

// digestPackage returns the digests of the files in a module's package that are neither configuration nor Markdown.
func digestPackage(files fs.FS, dir string) (map[string]string, error) {
	digests := map[string]string{}
	err := fs.WalkDir(files, dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == ".git":
			return fs.SkipDir
		case entry.IsDir(), entry.Type().IsRegular() && (tfconfig.IsConfiguration(entry.Name()) || path.Ext(name) == ".md"):
			return nil
		}
		digests[strings.TrimPrefix(name, dir+"/")], err = digestFile(files, name, entry)
		return err
	})

	names := slices.Sorted(maps.Keys(digests))
	if len(names) > packageFilesMax {
		rest := sha256.New()
		for _, name := range names[packageFilesMax:] {
			fmt.Fprintf(rest, "%q %s\n", name, digests[name])
			delete(digests, name)
		}
		digests["(one of many)"] = fmt.Sprintf("%.12x", rest.Sum(nil))
	}
	return digests, err
}

func digestFile(files fs.FS, name string, entry fs.DirEntry) (string, error) {
	info, err := entry.Info()
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	fmt.Fprintln(sum, info.Mode()&(fs.ModeType|0o100))
	if info.Mode().IsRegular() {
		var file fs.File
		if file, err = files.Open(name); err != nil {
			return "", err
		}
		defer file.Close()
		_, err = io.Copy(sum, file)
	} else {
		var target string
		target, err = fs.ReadLink(files, name)
		fmt.Fprint(sum, target)
	}
	return fmt.Sprintf("%.12x", sum.Sum(nil)), err
}
