#!/bin/bash
# Creates a team catalog by hand, as the manual did before clusterd create-catalog. Such catalogs must keep working.
set -e
password=$(openssl rand -hex 16)
url=jdbc:postgresql://db.example:5432/analytics
psql -v ON_ERROR_STOP=1 <<SQL
CREATE ROLE analytics LOGIN PASSWORD '$password';
CREATE DATABASE analytics OWNER analytics;
SQL

install -d -m 755 /mnt/shared/firesteel/catalogs
install -d -m 2750 -g "$(stat -c %g /mnt/shared/firesteel/groups/analytics)" /mnt/shared/firesteel/catalogs/analytics
cd /mnt/shared/firesteel/catalogs/analytics
umask 027

cat >schema.properties <<CONF
javax.jdo.option.ConnectionURL=$url
javax.jdo.option.ConnectionDriverName=org.postgresql.Driver
javax.jdo.option.ConnectionUserName=analytics
javax.jdo.option.ConnectionPassword=$password
datanucleus.identifierFactory=datanucleus1
datanucleus.rdbms.useLegacyNativeValueStrategy=true
CONF
python3 -m zipfile -e "$SPARK_HOME"/jars/hive-metastore-*.jar model
java -cp "$SPARK_HOME/jars/*:/mnt/shared/firesteel/jars/postgresql/*" org.datanucleus.store.schema.SchemaTool \
    -create -props schema.properties model/package.jdo
rm -r model schema.properties

cat >hive-site.xml <<XML
<configuration>
  <property name="javax.jdo.option.ConnectionURL" value="$url"/>
  <property name="javax.jdo.option.ConnectionDriverName" value="org.postgresql.Driver"/>
  <property name="javax.jdo.option.ConnectionUserName" value="analytics"/>
  <property name="javax.jdo.option.ConnectionPassword" value="$password"/>
  <property name="hive.metastore.schema.verification" value="false"/>
</configuration>
XML
