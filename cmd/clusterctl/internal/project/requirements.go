package project

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// pypiFiles begins the URLs of PyPI's files, which workers find in their own index or mirror.
const pypiFiles = "https://files.pythonhosted.org/"

// userInfo matches a URL up to the end of its credentials.
var userInfo = regexp.MustCompile(`^(https?://)[^/]*@`)

// requirements returns the properties from which workers install the packages that are not local.
func (p *project) requirements(locked packages) (map[string]string, error) {
	sources := driverspec.Sources{Python: p.Version, Files: map[string]driverspec.LockedFile{},
		BuildIndexes: p.manifest.buildIndexes}
	lines := slices.DeleteFunc(p.manifest.installerOptions(), func(line string) bool {
		return findLinks.MatchString(line) && !strings.Contains(line, "http")
	})
	mayNeedSource := strings.Contains(strings.Join(lines, " "), "--no-binary")
	for _, pkg := range locked {
		if slices.ContainsFunc(pkg.Wheels, (*lockedFile).isPureWheel) && !mayNeedSource {
			pkg.Sdist = nil
		}
		if pkg.Directory != nil && !pkg.isAt(p.root) {
			library, _ := settingsOf(pkg.Directory.Path) // addLibrary reports an invalid file
			p.manifest.indexes = append(p.manifest.indexes, library.Tool.UV.Index...)
		}
		if !p.isLocal(pkg) {
			lines = append(lines, p.requirement(pkg, sources.Files))
		}
	}
	text, err := driverspec.CleanRequirements(strings.Join(lines, "\n"))
	if err != nil {
		return nil, fmt.Errorf("cannot send the %d locked packages of %s: %w", len(locked), p.root, err)
	}
	properties := map[string]string{appconf.PythonRequirementsKey: text, appconf.PythonResolvedKey: "true"}
	sources.Logins = p.logins(properties)
	if properties[driverspec.RequirementsSecretKey+driverspec.SourcesValue], err = sources.Encode(); err != nil {
		return nil, err
	}
	return properties, driverspec.BindRequirements(properties, p.getenv)
}

// requirement returns the line for a package, and adds the locations of its files to files.
func (p *project) requirement(pkg lockedPackage, files map[string]driverspec.LockedFile) string {
	direct := func(address, subdirectory string) string {
		if subdirectory != "" {
			address, _, _ = strings.Cut(address, "#")
			address += "#subdirectory=" + subdirectory
		}
		return withMarker(pkg.Name+" @ "+address, pkg.Marker)
	}
	if vcs := pkg.VCS; vcs != nil {
		repository := strings.Replace(vcs.URL, "file:///", "file://localhost/", 1) // pip 23 requires a host
		return direct(vcs.Type+"+"+p.asWritten(repository)+"@"+vcs.Commit, vcs.Subdirectory)
	}
	if f := pkg.Archive; f != nil {
		line := direct(p.asWritten(f.URL), f.Subdirectory)
		if hash := f.hash(); hash != "" {
			line += " --hash=" + hash
		}
		return line
	}
	line := withMarker(pkg.Name+"=="+pkg.Version, pkg.Marker)
	for _, f := range pkg.files() {
		hash := f.hash()
		located := driverspec.LockedFile{URL: userInfo.ReplaceAllString(f.URL, "$1"), Unhashed: hash == ""}
		if located.Unhashed {
			hash = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(located.URL)))
		}
		if located.Unhashed || !strings.HasPrefix(f.URL, pypiFiles) {
			files[hash] = located
		}
		line += " --hash=" + hash
	}
	return line
}

func withMarker(requirement, marker string) string {
	if marker == "" {
		return requirement
	}
	return requirement + " ; " + marker
}

// hash returns ALGORITHM:DIGEST in an algorithm that pip accepts, or "" if it is unknown.
func (f *lockedFile) hash() string {
	for _, algorithm := range []string{"sha256", "sha384", "sha512"} {
		if digest := f.Hashes[algorithm]; digest != "" {
			return algorithm + ":" + digest
		}
	}
	content, err := os.Open(f.Path) // older versions of uv do not hash local files
	if err != nil {
		return ""
	}
	defer content.Close()
	digest := sha256.New()
	if _, err := io.Copy(digest, content); err != nil {
		return ""
	}
	return fmt.Sprintf("sha256:%x", digest.Sum(nil))
}

// asWritten returns a locked URL with the credentials that the project gives it, which uv removes.
// If the result may contain a secret, it returns a reference to a new variable instead.
func (p *project) asWritten(locked string) string {
	locked = userInfo.ReplaceAllString(locked, "$1")
	for _, written := range p.manifest.urls {
		expanded := strings.TrimPrefix(driverspec.ExpandReferences(written, p.getenv), "git+")
		login := userInfo.FindString(expanded)
		if login != "" && strings.HasPrefix(userInfo.ReplaceAllString(expanded, "$1"), locked) {
			_, rest, _ := strings.Cut(locked, "://")
			locked = login + rest
			break
		}
	}
	if len(p.manifest.references()) == 0 && !userInfo.MatchString(locked) {
		return locked
	}
	scheme, rest, _ := strings.Cut(locked, "://")
	name := fmt.Sprintf("LOCKED_URL_%d", len(p.secretURLs)+1)
	p.secretURLs[name] = rest
	return scheme + "://${" + name + "}"
}

// logins returns the credentials in the project's files, and adds their variables to properties.
func (p *project) logins(properties map[string]string) (logins []driverspec.Login) {
	bind := func(name string) (isSet bool) {
		if value := p.getenv(name); value != "" {
			properties[driverspec.RequirementsSecretKey+name] = value
			return true
		}
		return false
	}
	for _, index := range p.manifest.indexes {
		prefix := "UV_INDEX_" + strings.ToUpper(separators.ReplaceAllString(index.Name, "_"))
		if hasUser, hasPassword := bind(prefix+"_USERNAME"), bind(prefix+"_PASSWORD"); hasUser || hasPassword {
			logins = append(logins, driverspec.Login{URL: index.URL, Variables: prefix})
		}
	}
	for _, written := range p.manifest.urls {
		logins = append(logins, driverspec.Login{URL: written})
	}
	for _, name := range p.manifest.references() {
		bind(name)
	}
	return logins
}
