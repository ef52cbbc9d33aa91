package binding

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/runner/disk"
)

// A kubeconfig has the fields of a kubeconfig file that determine the Kubernetes API server.
type kubeconfig struct {
	CurrentContext string `yaml:"current-context"`
	Contexts       []struct {
		Name    string
		Context struct{ Cluster string }
	}
	Clusters []struct {
		Name    string
		Cluster struct{ Server string }
	}
}

// findCluster returns the API server that the kubernetes backend reaches with the settings in config, or "". It
// uses the current command's environment instead of the plan's, because each CI job has only its own kubeconfig.
func (bd *Binder) findCluster(config map[string]any) string {
	getenv := bd.work.Tool().Getenv
	setting := func(name, variable string) string {
		if config[name] == nil {
			return getenv(variable)
		}
		return fmt.Sprint(config[name])
	}

	server := setting("host", "KUBE_HOST")
	inCluster, _ := strconv.ParseBool(setting("in_cluster_config", "KUBE_IN_CLUSTER_CONFIG"))
	if server == "" && inCluster {
		server = net.JoinHostPort(getenv("KUBERNETES_SERVICE_HOST"), getenv("KUBERNETES_SERVICE_PORT"))
	}
	if server == "" {
		files := bd.listKubeconfigs(setting("config_path", "KUBE_CONFIG_PATH"), config["config_paths"])
		server = bd.readServer(files, setting("config_context", "KUBE_CTX"), setting("config_context_cluster", "KUBE_CTX_CLUSTER"))
	}

	server = strings.TrimPrefix(server, "https://")
	return strings.TrimSuffix(strings.TrimRight(server, "/"), ":443")
}

// listKubeconfigs returns the kubeconfig files in use. single is the config_path setting,
// which takes precedence, and several is config_paths.
func (bd *Binder) listKubeconfigs(single string, several any) (files []string) {
	if single != "" {
		return []string{single}
	}
	listed, _ := several.([]any)
	if len(listed) == 0 {
		return filepath.SplitList(bd.work.Tool().Getenv("KUBE_CONFIG_PATHS"))
	}
	for _, file := range listed {
		files = append(files, fmt.Sprint(file))
	}
	return files
}

// readServer returns the API server that kubeconfig files give for the named cluster, or else for the
// named context, or else for the current context. If several files define a name, the first file wins.
func (bd *Binder) readServer(files []string, context, cluster string) string {
	home := cmp.Or(bd.work.Tool().Getenv("HOME"), bd.work.Tool().Getenv("USERPROFILE"))
	clusters := map[string]string{}
	servers := map[string]string{}
	for _, file := range files {
		if below, inHome := strings.CutPrefix(file, "~"); inHome {
			file = filepath.Join(home, below)
		}
		var config kubeconfig
		data, err := disk.ReadRegular(bd.work.ResolvePath(file))
		if err != nil || yaml.Unmarshal(data, &config) != nil { // the tool skips or reports an unreadable file
			continue
		}

		context = cmp.Or(context, config.CurrentContext)
		for _, c := range config.Contexts {
			clusters[c.Name] = cmp.Or(clusters[c.Name], c.Context.Cluster)
		}
		for _, c := range config.Clusters {
			servers[c.Name] = cmp.Or(servers[c.Name], c.Cluster.Server)
		}
	}
	return servers[cmp.Or(cluster, clusters[context])]
}
