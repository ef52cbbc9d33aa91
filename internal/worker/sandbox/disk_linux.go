package sandbox

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/assize-iac/assize/internal/support/machine"
)

// An ordinary user cannot set a disk quota, so the sandbox's init process measures the sandbox's files instead. It reads
// the free space, which is cheap, more often as a limit nears, and walks the files only when needed.
const (
	fastestWrite = 4 << 30 // the highest write rate that is assumed, in bytes per second
	growthStep   = 4 << 20 // the sandbox's files are not measured early for a smaller drop in free space
	entrySize    = 4096    // the smallest size that a file is counted as, which also limits the number of files
	depthMax     = 512
	toleratedMax = 64 << 20 // how far one sandbox may grow into the reserved free space

	// These limits apply once a sandbox has used too much disk space. They leave the tool room to save its state.
	stoppedFileMax   = 16 << 20
	stoppedGrowthMax = 32 << 20
	removableMin     = 8 << 20
)

// A diskWatch enforces a sandbox's disk limit, and protects the host's reserve of free space. It runs
// in the sandbox's init process.
type diskWatch struct {
	dir            *os.Root // the sandbox's directory on the host, without the mounts in it
	limit, reserve int64
	command        int // the PID of the sandboxed command
	breach         *atomic.Int32

	strikes int
	// mark is the disk usage from which further growth is measured: the lowest usage since the sandbox first used too
	// much space, or since the last strike for growing further.
	mark int64
}

// openHostDirectory opens a directory as a mount of its own, from which no path leads out.
func openHostDirectory(dir string) (*os.Root, error) {
	tree, err := unix.OpenTree(unix.AT_FDCWD, dir, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err != nil {
		return nil, hostError{fmt.Errorf("open %s: %w", dir, err)}
	}
	defer unix.Close(tree)
	return os.OpenRoot("/proc/self/fd/" + strconv.Itoa(tree))
}

// freeSpace returns the free bytes, which are unlimited on a file system that reports none.
func freeSpace() int64 {
	disk, err := machine.StatDisk(WorkDir)
	if err != nil || disk.Size == 0 {
		return 1 << 62
	}
	return disk.Free
}

func (w *diskWatch) run() {
	// baseline is the sandbox's disk usage at the last time that the host still had its reserve of free space.
	var used, baseline int64
	measuredFree, due := freeSpace(), time.Now().Add(time.Second)
	for {
		free := freeSpace()
		taken := measuredFree - free // the space that all processes of the host have used since the last measurement
		if time.Now().After(due) || taken > growthStep && (free < w.reserve || used+taken > w.limit) {
			start := time.Now()
			usage := w.measureUsage()
			used, taken, free = usage.total, 0, freeSpace()
			measuredFree, due = free, time.Now().Add(max(time.Second, 20*time.Since(start)))
			if free >= w.reserve {
				baseline = used
			}
			switch {
			case used > w.limit || usage.tooDeep:
				w.stopGrowth(overLimit, usage)
			case used-baseline > min(max(w.reserve/16, growthStep), toleratedMax):
				// A sandbox that has written little is not stopped, because it is not the cause of the low free space.
				w.stopGrowth(intoReserve, usage)
			}
		}
		headroom := min(free-w.reserve, w.limit-used-taken, fastestWrite/4)
		time.Sleep(max(10*time.Millisecond, time.Duration(max(0, headroom))*time.Second/fastestWrite))
	}
}

// stopGrowth stops a sandbox from using more disk space, in a way that lets the tool save its state: it signals the runner
// and limits the size of files. It kills processes only if the sandbox keeps growing.
func (w *diskWatch) stopGrowth(cause diskBreach, usage diskUsage) {
	w.mark = min(w.mark, usage.total)
	if w.breach.CompareAndSwap(0, int32(cause)) {
		_ = syscall.Kill(w.command, map[diskBreach]syscall.Signal{overLimit: syscall.SIGXFSZ, intoReserve: syscall.SIGUSR1}[cause])
		w.mark = usage.total
	} else if usage.total-w.mark > stoppedGrowthMax {
		w.strikes++
		w.mark = usage.total
	}
	for _, pid := range listProcesses() {
		switch {
		case pid == 1:
		case w.strikes > 1, w.strikes == 1 && pid != w.command && parentOf(pid) != w.command:
			_ = syscall.Kill(pid, syscall.SIGKILL)
		case pid != w.command:
			_ = lowerLimit(pid, unix.RLIMIT_FSIZE, stoppedFileMax) // the process may have exited
		}
	}
	if free := freeSpace(); free < w.reserve {
		w.removeFiles(usage.large, 2*w.reserve-free)
	}
}

func parentOf(pid int) int {
	return int(sumFields(readText("/proc", strconv.Itoa(pid), "status"), "PPid:"))
}

// removeFiles frees space for the server by deleting the sandbox's largest files, except states. Waiting for the sandbox's
// deletion would not do, because the sandbox of an uncertain apply is preserved.
func (w *diskWatch) removeFiles(files []largeFile, wanted int64) {
	slices.SortFunc(files, func(a, b largeFile) int { return cmp.Compare(b.size, a.size) })
	for _, file := range files {
		if wanted > 0 && !w.holdsState(file.path) && w.dir.Remove(file.path) == nil {
			wanted -= file.size
		}
	}
}

// holdsState reports whether a file may be a Terraform state. It looks at the content, because a local
// backend's file can have any name.
func (w *diskWatch) holdsState(name string) bool {
	file, err := w.dir.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return true
	}
	defer file.Close()
	head := make([]byte, 1024)
	n, _ := file.ReadAt(head, 0)
	return bytes.HasPrefix(head[:n], []byte("{")) && bytes.Contains(head[:n], []byte(`"lineage"`))
}

type diskUsage struct {
	total   int64
	large   []largeFile
	tooDeep bool // the directories are nested too deeply to measure
}

type largeFile struct {
	path string
	size int64
}

func (w *diskWatch) measureUsage() (usage diskUsage) {
	usage.addDirectory(w.dir, ".", 0)
	if info, err := w.dir.Stat("."); err == nil {
		usage.total += deletedOpenFiles(info.Sys().(*syscall.Stat_t).Dev)
	}
	return usage
}

// addDirectory adds the size of a directory's files and subdirectories to u. It skips entries that
// disappear while it reads.
func (u *diskUsage) addDirectory(dir *os.Root, name string, depth int) {
	if depth > depthMax {
		u.tooDeep = true
		return
	}
	listing, err := dir.Open(".")
	if err != nil {
		return
	}
	defer listing.Close()
	for err == nil {
		var entries []os.FileInfo
		if entries, err = listing.Readdir(256); err != nil && err != io.EOF {
			return
		}
		for _, entry := range entries {
			stat := entry.Sys().(*syscall.Stat_t)
			size := stat.Blocks * 512
			if !entry.IsDir() {
				size /= max(1, int64(stat.Nlink))
			} else if child, err := dir.OpenRoot(entry.Name()); err == nil {
				u.addDirectory(child, path.Join(name, entry.Name()), depth+1)
				child.Close()
			}
			u.total += max(size, entrySize)
			if entry.Mode().IsRegular() && size >= removableMin {
				u.large = append(u.large, largeFile{path.Join(name, entry.Name()), size})
			}
		}
	}
}

// deletedOpenFiles returns the size of the deleted files on a device that still use space because a process has them open.
func deletedOpenFiles(device uint64) (total int64) {
	counted := map[uint64]bool{}
	for _, pid := range listProcesses() {
		dir := "/proc/" + strconv.Itoa(pid) + "/fd/"
		descriptors, _ := os.ReadDir(dir) // the process may have exited
		for _, descriptor := range descriptors {
			var stat unix.Stat_t
			if unix.Stat(dir+descriptor.Name(), &stat) == nil && stat.Dev == device && stat.Nlink == 0 && !counted[stat.Ino] {
				counted[stat.Ino] = true
				total += stat.Blocks * 512
			}
		}
	}
	return total
}
