package attempt

import "fmt"

// EnvSizeMax limits the name and value of an environment variable, below Linux's 128 KiB.
const EnvSizeMax = 128_000

// CheckEnvSize returns an error for an environment variable that no process could be started with.
func CheckEnvSize(key, value string) error {
	if size := len(key) + len(value); size > EnvSizeMax {
		return fmt.Errorf("environment variable %.100q has %d bytes with its name; the limit is 128,000", key, size)
	}
	return nil
}
