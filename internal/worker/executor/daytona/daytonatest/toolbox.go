package daytonatest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// A Command is a shell command that a sandbox has started.
type Command struct {
	Text string

	kill   func()
	done   chan struct{}
	code   int
	output bytes.Buffer
}

func (s *Server) startCommand(box *Sandbox, text string) *Command {
	ctx, kill := context.WithCancel(context.Background())
	c, cmd := &Command{Text: text, kill: kill, done: make(chan struct{})}, exec.CommandContext(ctx, "sh")
	cmd.Dir, cmd.Env = box.Home, []string{"HOME=" + box.Home, "PATH=" + s.path}
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = strings.NewReader(text), &c.output, &c.output, isolationAttributes()
	box.commands = append(box.commands, c)
	go func() {
		defer close(c.done)
		if err := cmd.Run(); cmd.ProcessState == nil {
			c.output.WriteString(err.Error())
		}
		if c.code = cmd.ProcessState.ExitCode(); c.code < 0 {
			c.code = 128 + 9
		}
	}()
	return c
}

// Kill ends the sandbox's processes.
func (box *Sandbox) Kill() {
	for _, c := range box.commands {
		c.kill()
		<-c.done
	}
}

func (s *Server) uploadFile(c call) (int, any) {
	path := c.URL.Query().Get("path")
	file, _, err := c.FormFile("file")
	if err != nil || !strings.HasPrefix(path, c.box.Home+"/") {
		return errorResponse(http.StatusBadRequest, "Need a file and a path in the home directory")
	}
	if content, err := io.ReadAll(file); err != nil || os.WriteFile(path, content, 0o644) != nil {
		return errorResponse(http.StatusBadRequest, "Cannot write the file")
	}
	return http.StatusOK, nil
}

func (s *Server) executeCommand(c call) (int, any) {
	command := s.startCommand(c.box, c.in.Command)
	s.mu.Unlock()
	<-command.done
	s.mu.Lock()
	return http.StatusOK, object{"exitCode": command.code, "result": command.output.String()}
}

func (s *Server) createSession(c call) (int, any) {
	if _, exists := c.box.Sessions[c.in.SessionID]; exists {
		return errorResponse(http.StatusConflict, "Session exists")
	}
	c.box.Sessions[c.in.SessionID] = nil
	return http.StatusCreated, nil
}

func (s *Server) getSession(c call) (int, any) {
	commands, exists := c.box.Sessions[c.PathValue("session")]
	if !exists {
		return errorResponse(http.StatusNotFound, "Session not found")
	}
	all := []object{}
	for i, command := range commands {
		all = append(all, object{"id": strconv.Itoa(i), "command": command.Text})
		select {
		case <-command.done:
			all[i]["exitCode"] = command.code
		default:
		}
	}
	return http.StatusOK, object{"sessionId": c.PathValue("session"), "commands": all}
}

func (s *Server) executeInSession(c call) (int, any) {
	commands, exists := c.box.Sessions[c.PathValue("session")]
	if !exists {
		return errorResponse(http.StatusNotFound, "Session not found")
	}
	if !c.in.RunAsync {
		return errorResponse(http.StatusBadRequest, "The fake runs only asynchronous session commands")
	}
	c.box.Sessions[c.PathValue("session")] = append(commands, s.startCommand(c.box, c.in.Command))
	return http.StatusAccepted, object{"cmdId": strconv.Itoa(len(commands))}
}
