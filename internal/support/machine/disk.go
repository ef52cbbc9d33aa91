package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// Disk is the space of a file system, in bytes.
type Disk struct {
	Size int64
	Free int64 // the space that ordinary users can use; 0 if the inodes are nearly used up
}

// Reserve returns the bytes that runs must leave free. If configured is 0, the reserve is a tenth of the disk, up to 1 GiB.
func (d Disk) Reserve(configured int64) int64 {
	if configured > 0 {
		return configured
	}
	return min(d.Size/10, 1<<30)
}

// StatDisk returns the size and free space of the file system that holds path, or will hold path once it is created.
func StatDisk(path string) (Disk, error) {
	for {
		disk, err := statDisk(path)
		parent := filepath.Dir(path)
		if !errors.Is(err, fs.ErrNotExist) || parent == path {
			return disk, err
		}
		path = parent
	}
}

// CheckDisk returns an error unless path's file system has enough free space to start a run. It requires twice the reserve, so
// that a new run is not stopped at once.
func CheckDisk(path string, reserve int64) error {
	disk, err := StatDisk(path)
	if err != nil {
		return fmt.Errorf("cannot read the free space of %s: %w", path, err)
	}
	// Some network file systems report no size.
	if need := 2 * disk.Reserve(reserve); disk.Size > 0 && disk.Free < need {
		return fmt.Errorf("the disk of %s has %d MiB free, and runs start only with %d MiB and free inodes", path, disk.Free>>20, need>>20)
	}
	return nil
}
