package toolfiles

import (
	"strings"
	"testing"
)

func TestIsData(t *testing.T) {
	for want, names := range map[bool]string{
		true: `rejects.csv data/raw/sales_2026-10.csv local_settings.py settings.ini conf/local.yaml db.sqlite3
			lib/rules.py downloads/a.zip instance/config.py env/prod.yaml data/target/y.csv data/logs/events.json
			out/_delta_log/0.json model.pkl geo_cache.csv service_accounts.csv keys.csv secretaries.csv last_id
			.rates.csv conf/.lookup.parquet .state/last_id.txt .data/rates.json data/access.log data/tags/a.csv`,
		false: `.env .env.production prod.env .envrc tls/ca.pem a.key credentials.json credentials-prod.json
			secrets.toml secrets/db client_secret_1.json gcp-service-account.json id_rsa .aws/config .netrc
			.venv/bin/python venv/a.csv env/bin/activate a/__pycache__/a.pyc .mypy_cache/a.db .cache/a.parquet
			node_modules/a/b.csv build/lib/a.csv dist/a.tar.gz libs/a/dist/a.tar.gz libs/a/build/lib/a/b.csv a.so
			shop.egg-info/SOURCES.txt docs/_build/a.html site/index.html htmlcov/a.js coverage.xml .coverage.host.1
			.DS_Store data/Thumbs.db a.py~ .idea/a.xml ~$sales.xlsx etl.log etl.log.1 logs/run.txt derby.log
			spark-warehouse/t/part-0.parquet metastore_db/seg0/a.dat target/manifest.json dbt/target/run/a.sql
			dbt_packages/a/seeds/a.csv mlruns/0/a.pkl uv.lock .git/HEAD .github/words.txt .wheels/a.whl
			.newtool.yaml .newtool.toml .newtoolrc .newtool/settings.json .tool-versions out/.part-0.csv.crc`,
	} {
		for name := range strings.FieldsSeq(names) {
			if got := IsData(name); got != want {
				t.Errorf("IsData(%q) = %t, want %t", name, got, want)
			}
		}
	}
}
