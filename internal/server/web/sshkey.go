package web

import (
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) sshKeyRoutes() []route {
	const list = orgRoute + "/ssh-keys"
	return []route{
		getRoute(list, s.listSSHKeys),
		postRoute(list, s.createSSHKey, s.listSSHKeys),
		postRoute(list+"/{sshkey}/choose", s.chooseSSHKey, s.listSSHKeys),
		postRoute(list+"/{sshkey}/delete", s.deleteSSHKey, s.listSSHKeys),
	}
}

func (s *server) listSSHKeys(r *request) error {
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).SSHKeys, r.org.ID)
	if err != nil {
		return err
	}
	return r.renderPage("sshkeys", adminPage("SSH keys", searchRows(r, all, func(k postgres.SSHKey) string { return k.Name })))
}

func (s *server) createSSHKey(r *request) error {
	k := postgres.SSHKey{Organisation: r.org.ID, Name: r.formField("name"), PullRequests: r.isChecked("pull_requests")}
	_, err := s.control.ImportSSHKey(r.ctx, r.who, k, r.formText("private_key"))
	return r.finishForm(err, "/ssh-keys", "SSH key added. Select it in a stack’s settings.")
}

func (s *server) chooseSSHKey(r *request) error {
	_, err := s.control.ChooseSSHKey(r.ctx, r.who, r.PathValue("sshkey"), r.isChecked("pull_requests"))
	return r.finishForm(err, "/ssh-keys", "SSH key saved.")
}

func (s *server) deleteSSHKey(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteSSHKey, r.PathValue("sshkey")), "/ssh-keys", "SSH key deleted.")
}
