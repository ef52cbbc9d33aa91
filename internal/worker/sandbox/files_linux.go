package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// systemPaths are exposed read-only if they exist. The rest of /etc may hold secrets.
var systemPaths = []string{
	"/usr", "/bin", "/sbin", "/lib", "/lib64",
	"/etc/alternatives", "/etc/ld.so.cache", "/etc/os-release", "/etc/protocols", "/etc/services",
	"/etc/ssl/certs", "/etc/ssl/cert.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/openssl.cnf", "/etc/ca-certificates",
	"/etc/pki/ca-trust", "/etc/pki/tls/certs", "/etc/pki/tls/cert.pem", "/etc/crypto-policies", "/etc/ssh/ssh_known_hosts",
	"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom",
}

// A bind is a host path to mount in the sandbox. It is opened before the host's root is detached and mounted afterwards,
// so that no symbolic link in its target can resolve to the host.
type bind struct {
	source, target string
	tree           int // the file descriptor of the mount, which is not attached anywhere yet
	// content is a copy of the host's file. It is used instead of a mount if the sandboxed command could not read the
	// original.
	content       []byte
	dir, writable bool
}

// setUpFiles replaces the root file system with the sandbox's own, in which this binary appears at the path in the
// parameter executable.
func setUpFiles(cfg config, executable string) error {
	unix.Umask(0o022)
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return hostError{fmt.Errorf("make mounts private: %w", err)}
	}
	binds, err := openBinds(cfg, executable)
	if err != nil {
		return err
	}
	var hidden []string
	for _, path := range append(cfg.Hide, cfg.Dir) {
		// Skip a hidden path that the server cannot resolve, because the sandboxed command cannot reach it either.
		if resolved, err := realPath(path); err == nil && path != "" {
			hidden = append(hidden, resolved)
		}
	}
	etc := etcFiles(cfg)
	if err := enterEmptyRoot(filepath.Join(cfg.Path, "root")); err != nil {
		return hostError{fmt.Errorf("mount the root and /proc: %w", err)}
	}
	if err := populateRoot(etc); err != nil {
		return err
	}
	for _, b := range binds {
		if err := b.mountTarget(binds); err != nil {
			return fmt.Errorf("mount %s: %w", b.target, err)
		}
		if err := b.hidePaths(hidden); err != nil {
			return err
		}
	}
	return makeMountsReadOnly(binds)
}

// createParents creates the directories between a writable mount and a mount target inside it. The sandboxed command owns
// these directories, because it may need to put its own files in them.
func createParents(target string, binds []bind) error {
	parent := filepath.Dir(target)
	if !slices.ContainsFunc(binds, func(b bind) bool { return b.writable && strings.HasPrefix(parent, b.target+"/") }) {
		return nil
	}
	if _, err := os.Lstat(parent); err == nil {
		return nil
	}
	if err := createParents(parent, binds); err != nil {
		return err
	}
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	return os.Chown(parent, nobody, nobody)
}

func realPath(path string) (string, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(abs)
}

func openBinds(cfg config, executable string) ([]bind, error) {
	var binds []bind
	for _, path := range systemPaths {
		if _, err := os.Stat(path); err == nil {
			binds = append(binds, bind{source: path, target: path})
		}
	}
	for target, dir := range map[string]string{WorkDir: "work", homeDir: "home", "/tmp": "tmp", "/var/tmp": "tmp", "/dev/shm": "tmp"} {
		binds = append(binds, bind{source: filepath.Join(cfg.Path, dir), target: target, writable: true})
	}
	binds = append(binds, bind{source: cfg.Executable, target: executable})
	for _, path := range cfg.ReadOnly {
		target, err := filepath.Abs(path)
		if err != nil || path == "" || target == "/" {
			return nil, fmt.Errorf("invalid read-only path %q", path)
		}
		if i := slices.IndexFunc(binds, func(b bind) bool { return b.target == target }); i < 0 {
			binds = append(binds, bind{source: target, target: target})
		} else if binds[i].source != target {
			return nil, fmt.Errorf("cannot expose %s: the sandbox has its own; use a subdirectory", target)
		}
	}
	binds = inMountOrder(binds)
	for i := range binds {
		if err := binds[i].openSource(); err != nil {
			return nil, fmt.Errorf("cannot expose %s: %w", binds[i].target, err)
		}
	}
	return binds, nil
}

// inMountOrder sorts mounts so that parents come first. /dev/null and the writable directories come as
// early as their parents allow, because later steps mount /dev/null over hidden files, and may create
// a link's destination in a writable directory.
func inMountOrder(binds []bind) []bind {
	slices.SortFunc(binds, func(a, b bind) int { return cmp.Compare(a.target, b.target) })
	var early, late []bind
	for _, b := range binds {
		nested := slices.ContainsFunc(late, func(parent bind) bool { return strings.HasPrefix(b.target, parent.target+"/") })
		if b.target == os.DevNull || b.writable && !nested {
			early = append(early, b)
		} else {
			late = append(late, b)
		}
	}
	return append(early, late...)
}

func (b *bind) openSource() (err error) {
	if b.source, err = realPath(b.source); err != nil {
		return err
	}
	info, err := os.Stat(b.source)
	if err != nil {
		return err
	}
	b.dir = info.IsDir()
	// If the server is root, the command runs as nobody, so "others" need the same read and execute
	// permissions as the owner.
	needed := info.Mode() >> 6 & 0o5
	switch {
	case b.writable:
		if err := os.Chown(b.source, nobody, nobody); err != nil {
			return err
		}
	case os.Geteuid() != 0 || info.Mode()&needed == needed:
	case info.Mode().IsRegular():
		b.content, err = os.ReadFile(b.source)
		return err
	default:
		return errors.New(unreadableHint)
	}
	b.tree, err = unix.OpenTree(unix.AT_FDCWD, b.source, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
	if err == nil && !b.writable {
		// The mount becomes read-only at once, so that no mount point is ever created in a host directory.
		err = unix.MountSetattr(b.tree, "", unix.AT_EMPTY_PATH|unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY})
	}
	if err != nil {
		return hostError{err}
	}
	return nil
}

func enterEmptyRoot(root string) error {
	if err := unix.Mount("tmpfs", root, "tmpfs", unix.MS_NODEV, "mode=755"); err != nil {
		return err
	}
	// The kernel allows mounting a new /proc only while the host's /proc is still mounted.
	proc := filepath.Join(root, "proc")
	if err := os.Mkdir(proc, 0o555); err != nil {
		return err
	}
	if err := unix.Mount("proc", proc, "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return err
	}
	if err := os.Chdir(root); err != nil {
		return err
	}
	if err := unix.PivotRoot(".", "."); err != nil {
		return err
	}
	if err := unix.Unmount(".", unix.MNT_DETACH); err != nil {
		return err
	}
	return os.Chdir("/")
}

func etcFiles(cfg config) map[string]string {
	return map[string]string{
		"passwd":        fmt.Sprintf("root:x:0:0::/root:/bin/sh\nassize:x:%d:%[1]d::%s:/bin/sh\n", nobody, homeDir),
		"group":         fmt.Sprintf("root:x:0:\nassize:x:%d:\n", nobody),
		"nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
		"hosts":         hostsFile(cfg, readText("/etc/hosts")),
		"resolv.conf":   resolverFile(readText("/etc/resolv.conf")),
	}
}

func populateRoot(etc map[string]string) error {
	err := os.Mkdir("/etc", 0o755)
	if err == nil {
		err = os.Mkdir("/dev", 0o755)
	}
	if err == nil {
		err = os.MkdirAll(binDir, 0o755)
	}
	for name, text := range etc {
		if err == nil {
			err = os.WriteFile("/etc/"+name, []byte(text), 0o644)
		}
	}
	for name, target := range map[string]string{"fd": "", "stdin": "/0", "stdout": "/1", "stderr": "/2"} {
		if err == nil {
			err = os.Symlink("/proc/self/fd"+target, "/dev/"+name)
		}
	}
	return err
}

func (b bind) mountTarget(binds []bind) error {
	if err := createParents(b.target, binds); err != nil {
		return err
	}
	if _, err := os.Lstat(b.target); errors.Is(err, fs.ErrNotExist) {
		if b.dir {
			err = os.MkdirAll(b.target, 0o755)
		} else {
			err = os.MkdirAll(filepath.Dir(b.target), 0o755)
			if err == nil {
				err = unix.Mknod(b.target, unix.S_IFREG|0o444, 0)
			}
		}
		if err != nil {
			return err
		}
	} else if link, err := os.Readlink(b.target); err == nil {
		// The target is a symbolic link in a directory that is already mounted, so mount at the link's
		// destination instead.
		if !filepath.IsAbs(link) {
			link = filepath.Join(filepath.Dir(b.target), link)
		}
		b.target = link
		return b.mountTarget(binds)
	}
	if b.content == nil {
		defer unix.Close(b.tree)
		return unix.MoveMount(b.tree, "", unix.AT_FDCWD, b.target, unix.MOVE_MOUNT_F_EMPTY_PATH)
	}
	f, err := os.CreateTemp(binDir, ".copy")
	if err != nil {
		return err
	}
	_, err = f.Write(b.content)
	if err == nil {
		err = f.Chmod(0o555)
	}
	err = cmp.Or(err, f.Close())
	if err == nil {
		err = unix.Mount(f.Name(), b.target, "", unix.MS_BIND, "")
	}
	return err
}

// hidePaths mounts an empty directory or /dev/null over each hidden host path that the bind mount b exposes. Later bind
// mounts can expose parts of a hidden path again.
func (b bind) hidePaths(hidden []string) error {
	for _, path := range hidden {
		rel, err := filepath.Rel(b.source, path)
		if err != nil || !filepath.IsLocal(rel) {
			continue
		}
		target := filepath.Join(b.target, rel)
		info, err := os.Stat(target)
		switch {
		case errors.Is(err, fs.ErrNotExist): // the path is already hidden, because it is inside another hidden path
			continue
		case err != nil:
		case info.IsDir():
			err = unix.Mount("tmpfs", target, "tmpfs", unix.MS_NODEV, "mode=755")
		default:
			err = unix.Mount(os.DevNull, target, "", unix.MS_BIND, "")
		}
		if err != nil {
			return fmt.Errorf("hide %s: %w", path, err)
		}
	}
	return nil
}

// makeMountsReadOnly makes everything read-only except /proc and the sandbox's own directories.
func makeMountsReadOnly(binds []bind) error {
	writable := &unix.MountAttr{Attr_clr: unix.MOUNT_ATTR_RDONLY}
	err := unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY | unix.MOUNT_ATTR_NOSUID})
	if err == nil {
		err = unix.MountSetattr(unix.AT_FDCWD, "/proc", 0, writable)
	}
	for _, b := range binds {
		if b.writable {
			if err == nil {
				err = unix.MountSetattr(unix.AT_FDCWD, b.target, 0, writable)
			}
		}
	}
	if err != nil {
		return hostError{fmt.Errorf("make mounts read-only: %w", err)}
	}
	return nil
}
