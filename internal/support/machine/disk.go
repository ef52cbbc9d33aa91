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
	Free int64 // for ordinary users; 0 if the inodes are nearly used up
}

// Reserve returns the space that runs must leave free: configured, unless that is 0.
func (d Disk) Reserve(configured int64) int64 {
	if configured > 0 {
		return configured
	}
	return min(d.Size/10, 1<<30)
}

// StatDisk returns the file system that holds path, or will hold it once it is created.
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

// CheckDisk returns an error unless path's file system has the space to start a run. That is
// twice the reserve, so that a new run is not stopped at once.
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
