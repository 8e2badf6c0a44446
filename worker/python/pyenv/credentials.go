package pyenv

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"regexp"
	"strings"
)

// Installers put URLs on the command lines of their own children, which all accounts can read: that of
// a repository for git, and those of the indexes for the pip that installs a package's build tools.

var (
	// webURL matches an HTTP URL in a requirement.
	webURL = regexp.MustCompile(`(?:git\+)?https?://[^\s"']+`)
	// indexLine matches the lines whose URL pip passes on.
	indexLine = regexp.MustCompile(`^(-[if]|--(index-url|extra-index-url|find-links))`)
	// netrcWord matches what every parser of .netrc reads as one word.
	netrcWord = regexp.MustCompile(`^[!$%&(-\[\]-~]+$`)
)

// credentials has what was removed from URLs.
type credentials struct {
	git   []gitLogin
	netrc string
}

// withoutCredentials returns requirements whose repository and index URLs have no credentials. Those of
// an index stay if .netrc, which has one entry per host name, cannot replace them.
func withoutCredentials(requirements []string) (lines []string, c credentials) {
	logins := map[string]map[string]bool{} // the distinct SCHEME://USER@HOST:PORT of each host name
	for _, found := range webURL.FindAllString(strings.Join(requirements, "\n"), -1) {
		if u, err := url.Parse(found); err == nil {
			if logins[u.Hostname()] == nil {
				logins[u.Hostname()] = map[string]bool{}
			}
			logins[u.Hostname()][fmt.Sprint(strings.TrimPrefix(u.Scheme, "git+"), u.User, u.Host)] = true
		}
	}
	for _, line := range requirements {
		lines = append(lines, webURL.ReplaceAllStringFunc(line, func(found string) string {
			u, err := url.Parse(found)
			if err != nil || u.User == nil || !c.add(u, indexLine.MatchString(line), len(logins[u.Hostname()]) == 1) {
				return found
			}
			scheme, rest, _ := strings.Cut(found, "://")
			return scheme + "://" + rest[strings.Index(rest, "@"+u.Host)+1:]
		}))
	}
	return lines, c
}

// add reports whether it has taken over the credentials of a URL. only is set if the requirements use
// its host in no other way.
func (c *credentials) add(u *url.URL, index, only bool) bool {
	user := u.User.Username()
	password, _ := u.User.Password()
	if scheme, ok := strings.CutPrefix(u.Scheme, "git+"); ok {
		path, _, _ := strings.Cut(u.EscapedPath(), "@")
		host := scheme + "://" + u.Host
		login := gitLogin{repository: host + path, scope: host + path, user: user, password: password}
		if only {
			login.scope = host // includes submodules
		}
		c.git = append(c.git, login)
		return true
	}
	if !index || !only || !netrcWord.MatchString(user) || !netrcWord.MatchString(password) {
		return false
	}
	c.netrc += netrcEntry(u, u.User)
	return true
}

// netrcEntry returns the line of .netrc with a login for the host of a URL, or "" if user is nil.
func netrcEntry(u *url.URL, user *url.Userinfo) string {
	if user == nil {
		return ""
	}
	password, _ := user.Password()
	return fmt.Sprintf("machine %s login %s password %s\n", u.Hostname(), netrcValue(user.Username()),
		netrcValue(password))
}

// netrcValue quotes a value only if necessary, because pip reads quotes only with Python 3.11 or later.
func netrcValue(value string) string {
	if value != "" && !strings.ContainsAny(value, " \t\r\n\"\\") {
		return value
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`
}

// gitLogin has the credentials of a repository's URL.
type gitLogin struct {
	repository, scope string // URLs without credentials; git uses the login for those below scope
	user, password    string
}

// asHeader returns the settings, as KEY=VALUE, that make git send the login with every request.
func (l gitLogin) asHeader() []string {
	key := "http." + l.scope + ".extraHeader="
	return []string{key, // an empty value clears the list
		key + "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(l.user+":"+l.password))}
}

// asAccount returns the settings that make git look up the user's password if the server requires one.
func (l gitLogin) asAccount() []string {
	return []string{"credential." + l.scope + ".username=" + l.user}
}

// gitVariable is the variable in which git -c passes settings on. GIT_CONFIG_COUNT needs git 2.31.
const gitVariable = "GIT_CONFIG_PARAMETERS"

// gitParameters returns the value of gitVariable.
func gitParameters(settings []string) string {
	quoted := make([]string, len(settings))
	for i, setting := range settings {
		quoted[i] = "'" + strings.ReplaceAll(setting, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}
