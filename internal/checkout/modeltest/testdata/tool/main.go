// Command tool stands in for tofu. It forwards each call to the test, which holds the model cloud,
// and imports little so that it starts quickly.
package main

import (
	"io"
	"os"
	"strings"
	"syscall"
)

func main() {
	reply, err := forward()
	if err != nil || len(reply) == 0 {
		panic("the model test did not answer")
	}

	exit, stream := int(reply[0]), os.Stdout
	if exit == 1 {
		stream = os.Stderr
	}
	stream.Write(reply[1:])
	os.Exit(exit)
}

// forward sends the directories, the variables and the arguments. The reply is an exit code, then the output.
func forward() ([]byte, error) {
	dir, err := syscall.Getwd()
	if err != nil {
		return nil, err
	}

	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, err
	}
	if err := syscall.Connect(fd, &syscall.SockaddrUnix{Name: os.Getenv("MODEL_SOCKET")}); err != nil {
		return nil, err
	}

	var variables []string
	for _, entry := range os.Environ() {
		if strings.HasPrefix(entry, "TF_VAR_") {
			variables = append(variables, entry)
		}
	}

	conn := os.NewFile(uintptr(fd), "socket")
	if _, err := conn.WriteString(dir + "\x00" + os.Getenv("TF_DATA_DIR") + "\x00" + strings.Join(variables, " ") + "\x00" + strings.Join(os.Args[1:], "\x00") + "\n"); err != nil {
		return nil, err
	}
	return io.ReadAll(conn)
}
