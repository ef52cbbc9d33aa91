package daytonatest

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
)

// A Sandbox is a fake Daytona sandbox. It reaches its desired state only after a client has read it in
// the transitional state.
type Sandbox struct {
	ID, Name, Target    string
	Labels              map[string]string
	State, DesiredState string
	Home, ToolboxURL    string
	Sessions            map[string][]*Command

	commands []*Command
}

func (box *Sandbox) summary() object {
	return object{"id": box.ID, "name": box.Name, "target": box.Target, "labels": box.Labels, "state": box.State, "desiredState": box.DesiredState,
		"toolboxProxyUrl": box.ToolboxURL, "organizationId": "test", "user": "daytona", "public": false, "networkBlockAll": false,
		"cpu": 2, "gpu": 0, "memory": 4, "disk": 8}
}

func (box *Sandbox) document() object {
	out := box.summary()
	out["env"], out["kvm"] = object{}, false
	return out
}

func (box *Sandbox) isBusy() bool { return box.State != box.DesiredState && box.State != "error" }

func (box *Sandbox) advanceState() {
	if !slices.Contains([]string{"creating", "stopping", "destroying"}, box.State) {
		return
	}
	box.Kill()
	clear(box.Sessions)
	if box.State = box.DesiredState; box.State == "destroyed" {
		_ = os.RemoveAll(box.Home) // Ignore the error, because the test's cleanup reports any files that are left.
	}
}

func (s *Server) createSandbox(c call) (int, any) {
	box := &Sandbox{ID: rand.Text(), Name: c.in.Name, Labels: c.in.Labels, State: "creating", DesiredState: "started", ToolboxURL: s.origin + "/toolbox",
		Target: map[string]string{"": "us", "us": "us", "eu": "eu", "Europe": "eu"}[c.in.Target], Sessions: map[string][]*Command{}}
	box.Home = filepath.Join(s.dir, box.ID)
	switch {
	case box.Target == "":
		return errorResponse(http.StatusNotFound, "Region not found")
	case c.in.CPU+c.in.Memory+c.in.Disk > 0:
		return errorResponse(http.StatusBadRequest, "The snapshot determines the resources")
	case slices.ContainsFunc(s.sandboxes, func(other *Sandbox) bool { return other.Name == box.Name }):
		return errorResponse(http.StatusConflict, "The name is taken")
	case os.Mkdir(box.Home, 0o700) != nil:
		return errorResponse(http.StatusInternalServerError, "Cannot create the home directory")
	}
	s.sandboxes = append(s.sandboxes, box)
	return http.StatusOK, box.document()
}

func (s *Server) getSandbox(c call) (int, any) {
	defer c.box.advanceState()
	return http.StatusOK, c.box.document()
}

func (s *Server) listSandboxes(c call) (int, any) {
	var labels map[string]string
	if json.Unmarshal([]byte(c.FormValue("labels")), &labels) != nil {
		return errorResponse(http.StatusBadRequest, "Invalid labels")
	}
	items := []object{}
	for _, box := range s.sandboxes {
		matches := box.State != "destroyed"
		for key, value := range labels {
			matches = matches && box.Labels[key] == value
		}
		if matches {
			items = append(items, box.summary())
		}
	}
	return http.StatusOK, object{"items": items, "nextCursor": nil}
}

func (s *Server) stopSandbox(c call) (int, any) {
	if c.box.State != "started" {
		return errorResponse(http.StatusBadRequest, "Sandbox is not started")
	}
	c.box.State, c.box.DesiredState = "stopping", "stopped"
	return http.StatusOK, c.box.document()
}

func (s *Server) deleteSandbox(c call) (int, any) {
	if c.box.isBusy() {
		return errorResponse(http.StatusConflict, "Another change is in progress")
	}
	c.box.State, c.box.DesiredState, c.box.Name = "destroying", "destroyed", "DESTROYED_"+c.box.Name
	return http.StatusOK, c.box.document()
}
