//go:build realspark && providers

package containers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const masterDomain = ".spark-master.default.svc.cluster.local"

type pod struct {
	Metadata struct {
		Name   string
		Labels map[string]string
	}
	Spec struct {
		Subdomain, ServiceAccountName string
		Volumes                       []volume
		Containers                    []struct {
			Command, Args   []string
			SecurityContext struct {
				RunAsUser    *int
				Capabilities struct{ Add []string }
			}
			VolumeMounts []struct{ Name, MountPath string }
			Env          []struct {
				Name, Value string
				ValueFrom   struct {
					SecretKeyRef struct{ Name, Key string }
					FieldRef     struct{ FieldPath string }
				}
			}
		}
	}
}

type volume struct {
	Name      string
	ConfigMap struct{ Name string }
	Secret    struct {
		SecretName  string
		DefaultMode os.FileMode // the API server supplies the default
	}
	PersistentVolumeClaim struct{ ClaimName string }
	Projected             *struct{}
}

// sync starts the containers of new pods, and kills those of deleted pods. DNS learns a master's address only
// after the master has started, as it does if it has cached an earlier response.
func (k *kubernetes) sync() {
	time.Sleep(500 * time.Millisecond) // a watch would need a client library, and kubectl is expensive
	var list struct{ Items []pod }
	check(k.t, json.Unmarshal([]byte(k.do("kubectl", "get", "pods", "--output=json")), &list))
	for _, p := range list.Items {
		if k.pods[p.Metadata.Name] == nil {
			k.start(p)
		}
	}
	for name, c := range k.pods {
		if !slices.ContainsFunc(list.Items, func(p pod) bool { return p.Metadata.Name == name }) {
			if delete(k.pods, name); c.main.Running() {
				c.kill()
			}
		} else if log, _ := os.ReadFile(c.main.LogPath); strings.Contains(string(log), `msg="master ready"`) {
			k.dns.addresses.Store(name+masterDomain+".", c.host.IP.As4())
		}
	}
}

// environment returns the variables of a pod; an error if a Secret is missing.
func (k *kubernetes) environment(p pod) (env []string, err error) {
	api, _ := k.net.Host("api")
	env = []string{"KUBERNETES_SERVICE_HOST=" + api.IP.String(), "KUBERNETES_SERVICE_PORT=6443"}
	for _, v := range p.Spec.Containers[0].Env {
		value := strings.ReplaceAll(v.Value, "$$", "$")
		if ref := v.ValueFrom.SecretKeyRef; ref.Name != "" {
			if value, err = k.secret(ref.Name, ref.Key); err != nil {
				return nil, err
			}
		} else if label, ok := strings.CutPrefix(v.ValueFrom.FieldRef.FieldPath, "metadata.labels"); ok {
			value = p.Metadata.Labels[strings.Trim(label, "[']")]
		}
		env = append(env, v.Name+"="+value)
	}
	return env, nil
}

// directory returns the directory of a volume. It belongs to root and has mode 0777, like an emptyDir.
func (k *kubernetes) directory(c *container, v volume) string {
	dir := filepath.Join(k.volumes, cmp.Or(v.PersistentVolumeClaim.ClaimName, c.host.Name+"-"+v.Name))
	shell(k.t, `mkdir -p -m 777 "$1"`, dir)
	var text struct{ Data map[string]string }
	var binary struct{ Data map[string][]byte }
	if name := v.ConfigMap.Name; name != "" {
		check(k.t, json.Unmarshal([]byte(k.do("kubectl", "get", "configmap", name, "--output=json")), &text))
	} else if name := v.Secret.SecretName; name != "" {
		check(k.t, json.Unmarshal([]byte(k.do("kubectl", "get", "secret", name, "--output=json")), &binary))
	}
	for name, data := range text.Data {
		check(k.t, os.WriteFile(filepath.Join(dir, name), []byte(data), 0o644))
	}
	for name, data := range binary.Data {
		check(k.t, os.WriteFile(filepath.Join(dir, name), data, v.Secret.DefaultMode))
	}
	return dir
}

// writeServiceAccount gives a container the credentials of a service account.
func (k *kubernetes) writeServiceAccount(c *container, account string) {
	var request struct{ Status struct{ Token string } }
	out, err := k.try(`{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest"}`, "kubectl", "create",
		"--filename=-", "--raw=/api/v1/namespaces/default/serviceaccounts/"+account+"/token")
	check(k.t, err)
	check(k.t, json.Unmarshal([]byte(out), &request))
	shell(k.t, `mkdir -p "$1"; cd "$1"; cp "$2" ca.crt; printf %s "$3" >token; printf default >namespace`,
		filepath.Join(c.root, "var/run/secrets/kubernetes.io/serviceaccount"),
		filepath.Join(k.dir, "apiserver.crt"), request.Status.Token)
}

// start starts the container of a pod, unless a Secret that it needs is missing. As with the kubelet, its
// /etc/hosts has only its own name.
func (k *kubernetes) start(p pod) {
	spec, name := p.Spec.Containers[0], p.Metadata.Name
	env, err := k.environment(p)
	if err != nil {
		return
	}
	c := k.create(name, env, nil)
	k.pods[name] = c
	c.asRoot = spec.SecurityContext.RunAsUser != nil && *spec.SecurityContext.RunAsUser == 0
	c.capabilities = spec.SecurityContext.Capabilities.Add
	c.mounts = `mount -t tmpfs shm "$root/dev/shm"` + "\n"
	for _, m := range spec.VolumeMounts {
		v := p.Spec.Volumes[slices.IndexFunc(p.Spec.Volumes, func(v volume) bool { return v.Name == m.Name })]
		if v.Projected != nil {
			k.writeServiceAccount(c, p.Spec.ServiceAccountName)
			continue
		}
		c.mounts += fmt.Sprintf("mkdir -p \"$root%[2]s\"; mount --bind '%[1]s' \"$root%[2]s\"\n", k.directory(c, v),
			m.MountPath)
	}
	names := name
	if p.Spec.Subdomain != "" {
		names = name + masterDomain + " " + name
	}
	shell(k.t, `cd "$1/etc"; printf '127.0.0.1 localhost\n%s %s\n' "$2" "$3" >hosts; printf %s "$4" >resolv.conf
rm nsswitch.conf; echo "hosts: files dns" >nsswitch.conf`, c.root, c.host.IP.String(), names, k.dns.resolvConf)
	if spec.Command == nil {
		spec.Command = k.image.entrypoint
	}
	c.main = c.spawn(append(spec.Command, spec.Args...)...)
	k.t.Cleanup(func() {
		if k.t.Failed() {
			k.t.Logf("%s:\n%s", name, c.main.Tail(15))
		}
	})
}
