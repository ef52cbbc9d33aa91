//go:build linux || darwin

package machine

import "golang.org/x/sys/unix"

func statDisk(path string) (Disk, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(path, &stat); err != nil {
		return Disk{}, err
	}
	block := int64(stat.Bsize)
	disk := Disk{Size: int64(stat.Blocks) * block, Free: int64(stat.Bavail) * block}
	if stat.Ffree < min(stat.Files/100, 10_000) {
		disk.Free = 0
	}
	return disk, nil
}
