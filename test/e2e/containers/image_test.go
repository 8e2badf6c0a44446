//go:build realspark

package containers

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const top = "../../.."

// image is the last stage of the Dockerfile.
type image struct {
	root       string
	venv       string // is mounted at /opt/venv
	mounts     string // shell commands that mount more below $root
	env        []string
	user       string
	workDir    string
	entrypoint []string
}

// baseImage copies what the packages of the base image need outside /usr to the directory $1.
const baseImage = `cd "$1"
mkdir -p usr etc proc sys dev run opt/venv var/lib var/log
mkdir -m 1777 tmp
for d in bin sbin lib lib64; do ln -s "usr/$d" "$d"; done
for f in alternatives java-* python3* ld.so.cache login.defs; do
  for path in /etc/$f; do [ ! -e "$path" ] || cp -a "$path" etc/; done
done
echo root:x:0:0::/root:/bin/sh >etc/passwd
echo root:x:0: >etc/group
echo "hosts: files" >etc/nsswitch.conf
touch etc/hosts`

// mountImage mounts the replaced parts of an image with the root $root.
const mountImage = `mount --rbind -o ro /usr "$root/usr"
mount --bind -o ro "$venv" "$root/opt/venv"
mount --rbind /dev "$root/dev"
mount --rbind -o ro /sys "$root/sys"
mount -t proc proc "$root/proc"
`

var downloads = regexp.MustCompile(`apt-get install|pip install`)

// buildImage runs the instructions of the Dockerfile's last stage. One that it does not know fails the
// test.
func buildImage(t *testing.T, args map[string]string) *image {
	text, err := os.ReadFile(filepath.Join(top, "Dockerfile"))
	check(t, err)
	release, err := spark.Find(args["SPARK_VERSION"])
	check(t, err)
	img := &image{root: t.TempDir(), venv: release.Venv}
	check(t, os.Chmod(img.root, 0o755))
	shell(t, baseImage, img.root)
	stages := strings.Split(strings.ReplaceAll(string(text), "\\\n", " "), "\nFROM ")
	for _, line := range strings.Split(stages[len(stages)-1], "\n")[1:] {
		instruction, rest, _ := strings.Cut(line, " ")
		words := strings.Fields(rest)
		switch instruction {
		case "", "#", "ARG", "VOLUME":
		case "RUN":
			if strings.Contains(rest, "[connect]") && !strings.HasPrefix(args["SPARK_VERSION"], "3.") {
				img.addConnectPackages(t)
			} else if !downloads.MatchString(rest) {
				shell(t, `root=$1 venv=$2 exec unshare --mount sh -ec "$3" sh "$4"`, img.root, img.venv,
					mountImage+`PATH=/usr/sbin:/usr/bin exec chroot "$root" sh -c "$1"`, rest)
			}
		case "COPY":
			img.copy(t, words)
		case "ENV":
			img.env = append(img.env, words...)
		case "USER":
			img.user, _, _ = strings.Cut(rest, ":") // its group has the same number
		case "WORKDIR":
			img.workDir = rest
		case "ENTRYPOINT":
			check(t, json.Unmarshal([]byte(rest), &img.entrypoint))
		default:
			t.Fatalf("unsupported Dockerfile instruction: %s", line)
		}
	}
	return img
}

// addConnectPackages replaces the installation of pyspark[connect] with the packages of pyspark-client,
// which has the same dependencies.
func (img *image) addConnectPackages(t *testing.T) {
	client, err := spark.FindConnectClient()
	check(t, err)
	check(t, os.Mkdir(filepath.Join(img.root, "opt/connect"), 0o755))
	img.mounts += fmt.Sprintf("mount --bind -o ro '%s'/../lib/*/site-packages \"$root/opt/connect\"\n",
		filepath.Dir(client.Python))
	img.env = append(img.env, "PYTHONPATH=/opt/connect")
}

// copy carries out a COPY into a directory.
func (img *image) copy(t *testing.T, words []string) {
	dir := filepath.Join(img.root, words[len(words)-1])
	check(t, os.MkdirAll(dir, 0o755))
	if !slices.Contains(words, "--from=build") {
		shell(t, `cp "$1" "$2"`, filepath.Join(top, words[0]), dir)
		return
	}
	if slices.Contains(words, "/THIRD_PARTY_NOTICES") {
		shell(t, `"$1"/scripts/licenses >"$2"/THIRD_PARTY_NOTICES`, top, dir)
		return
	}
	server, err := cluster.Build(t.Context(), dir)
	check(t, err)
	if filepath.Dir(server) != dir {
		shell(t, `cp "$1" "$2/clusterd"`, server, dir)
	}
	_, err = cluster.BuildControl(t.Context(), dir)
	check(t, err)
}

func shell(t *testing.T, script string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatal(fmt.Errorf("%s %q: %w\n%s", script, args, err, out))
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
