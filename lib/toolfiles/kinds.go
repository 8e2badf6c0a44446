package toolfiles

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// The expressions below match one element of a path, which can be a file or a directory. They cover
// GitHub's Python.gitignore, except for its entries that can hold input, settings or modules, such as
// downloads/, lib/, instance/, local_settings.py and db.sqlite3.
var (
	credentialName = anyOf(
		`\.env.*|.+\.env|\.flaskenv`,
		`.+\.(pem|key|crt|cer|p8|p12|pfx|ppk|jks|keystore|truststore|keytab|kdbx|tfvars|tfstate(\.backup)?)`,
		`id_(rsa|dsa|ecdsa|ed25519).*|kubeconfig|profiles\.yml|token\.(json|pickle|txt)`,
		`\.?(secrets?|credentials?)(\..+)?`,
		`(.*[._-])?(secrets?|credentials?|creds|service[_-]?account|api[_-]?keys?).*\.(json|ya?ml|toml|ini|cfg)`,
		`((sa|gcp|gcs|private)[_-])?key(file)?\.json|(api[_-]?key|password)\.txt`,
		`[._]netrc|\.(pgpass|my\.cnf|pypirc|npmrc|git-credentials|databrickscfg|s3cfg|boto|htpasswd|vault-token)`,
		`\.(ssh|aws|azure|gcloud|kube|docker|gnupg|dbt|snowflake)`)
	toolStateName = anyOf(
		`\.?caches?|\.?[\w-]+[_-]cache|__pycache__|.+\.py[co]|.+\.egg-info`,
		`\.?venv([._\d-].*)?|env\.bak|site-packages|__pypackages__|node_modules|dbt_packages|dbt_modules`,
		`\.(eggs|hypothesis|pyre|pytype|pybuilder|ropeproject|spyproject|scrapy|pixi|conda|direnv|uv|wheels)`,
		`\.(dvc|jj|bzr|terraform|gradle|ivy2|m2|bloop|bsp|metals|npm|yarn|local|databricks|meltano|trunk|circleci)`,
		`\.(jupyter|ipython|virtual_documents|history|vs|fleet|zed|claude|cursor|aider.*|coverage\..+|Trash.*|_.+)`)
	byproductName = anyOf(
		// Builds and installers write these.
		`.+\.(so|pyd|pyz|dylib|dll|o|class|egg|whl|spec|mo|pot|sage\.py)|(?-i:MANIFEST)|_version\.py`,
		`develop-eggs|sdist|wheelhouse|python-wheels|pip-wheel-metadata|pip-(log|delete-this-directory)\.txt`,
		`_build|_site|cython_debug|.+\.lock|(poetry|pdm)\.toml`,
		// Tests and linters write these.
		`htmlcov|(coverage|nosetests|junit.*|pytest.*)\.xml|coverage\.(json|lcov)|lcov\.info|.+[.,]cover|.+\.prof`,
		`test-(results|reports)|dmypy\.json|pyrightconfig\.json`,
		// Editors and operating systems write these.
		`.+~|#.+#|~\$.+|.+\.(sw[op]|bak|orig|rej|tmp|iml|code-workspace|sublime-\w+)|.+:Zone\.Identifier`,
		`(eh)?thumbs\.db|desktop\.ini|__MACOSX|tempCodeRunnerFile\.py`,
		`profile_default|ipython_config\.py|__marimo__|(CLAUDE|AGENTS)(\.local)?\.md`,
		// Running programs write these.
		`nohup\.out|.+\.pid|celerybeat-schedule.*|.+\.sqlite3-journal`,
		`spark-warehouse|metastore_db|spark-events|mlruns|mlartifacts|mlflow\.db|wandb|lightning_logs|catboost_info`)
)

var (
	// buildOutput matches the start of a path in the directories that only builds and loggers write.
	buildOutput = regexp.MustCompile(`^(build|dist|target|site|cover|logs?|wheels|tags|TAGS)/|` +
		`(^|/)(build/(lib|bdist|temp)(\.[^/]+)?/|dist/[^/]+\.tar\.gz/|marimo/_(static|lsp)/|` +
		`(env|ENV)/(bin|lib|lib64|include|Scripts|Lib|pyvenv\.cfg)/)`)
	logFile = regexp.MustCompile(`(?i)\.log(\.[\d_-]+)?(\.gz)?$`)
	// dataDir matches a path in which logs are the input of a job.
	dataDir = regexp.MustCompile(`(?i)(^|/)(data|raw|inputs?)/`)
	// mostlyOfTools matches a path in which few files are data: a hidden one, or that of a nested build.
	mostlyOfTools = regexp.MustCompile(`(^|/)(\.|(build|dist|target)/)`)
	dataFormat    = regexp.MustCompile(`(?i)(^|/)\.data(/|$)|\.(csv|tsv|txt|dat|jsonl|ndjson|parquet|avro|orc|arrow|` +
		`feather|xlsx?|db|sqlite3?|duckdb|pkl|pickle|joblib|np[yz]|h5|pt|onnx|safetensors|zip|gz|bz2|xz|zst)$`)
)

func anyOf(alternatives ...string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)^(` + strings.Join(alternatives, "|") + `)$`)
}

// IsData reports whether a file that is not sent with a project counts as data, without which a job
// could give a wrong result. name is its slash-separated path relative to the project; the file need
// not exist.
//
// Every file is data, except credentials, caches, environments, build output, logs and the files of
// tools. New tools keep appearing, so a hidden file, or a file in a hidden directory, is data only if
// it has the extension of a data format or is in .data.
func IsData(name string) bool {
	isOwnLog := logFile.MatchString(name) && !dataDir.MatchString(name)
	if isOwnLog || !MayHoldData(name) {
		return false
	}
	return !mostlyOfTools.MatchString(name) || dataFormat.MatchString(name)
}

// MayHoldData reports whether IsData can be true of a file at or below a slash-separated path.
func MayHoldData(name string) bool {
	isNoData := func(element string) bool { return IsToolState(element) || byproductName.MatchString(element) }
	hasOtherPurpose := IsCredential(name) || buildOutput.MatchString(name+"/")
	return !hasOtherPurpose && !slices.ContainsFunc(strings.Split(name, "/"), isNoData)
}

// IsCredential reports whether a slash-separated path is that of a credential, or is in a directory of them.
func IsCredential(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), credentialName.MatchString)
}

// IsToolState reports whether the last element of a slash-separated path is the name of a cache, an
// environment, or a hidden file or directory of a well-known tool.
func IsToolState(name string) bool {
	element := path.Base(name)
	return hiddenName.MatchString(element) || toolStateName.MatchString(element)
}
