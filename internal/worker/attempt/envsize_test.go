package attempt

import (
	"strings"
	"testing"
)

func TestCheckEnvSize(t *testing.T) {
	t.Parallel()
	value := strings.Repeat("x", EnvSizeMax-1)
	if CheckEnvSize("A", value) != nil || CheckEnvSize("AB", value) == nil {
		t.Error("the limit must cover the name and the value")
	}
}
