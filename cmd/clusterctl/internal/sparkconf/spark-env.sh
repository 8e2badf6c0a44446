# shellcheck shell=bash disable=SC1091
# Written by clusterctl env; do not edit. Spark's scripts source this file with "set -a". It runs your own
# spark-env.sh, then points SPARK_CONF_DIR at your own settings combined with the cluster's.

# firesteel_merge OWN CLUSTER prints a directory with links to the files of OWN, and a spark-defaults.conf in
# which the properties of CLUSTER come last. Several Spark processes may run it at the same time.
firesteel_merge() (
  umask 077
  set +f
  shopt -u failglob
  shopt -s nullglob
  own=$1 cluster=$2
  [[ $own == /* ]] || own=$PWD/$own
  sum=$(printf %s "$own" | cksum) || exit
  dir=$cluster/merged/${sum// /-}
  mkdir -p "$dir" && : >>"$dir/.firesteel" || exit
  for link in "$dir"/*; do
    [[ ! -L $link || -e $link ]] || rm -f "$link"
  done
  for file in "$own"/*; do
    link=$dir/${file##*/}
    [[ $link == */spark-defaults.conf || -L $link ]] || ln -s "$file" "$dir" 2>/dev/null || [[ -L $link ]] || exit
  done
  # Spark puts this directory on the driver's class path, so the driver finds Firesteel's classes.
  link=$dir/firesteel
  [[ ! -d $cluster/firesteel || -L $link ]] || ln -s "$cluster/firesteel" "$dir" 2>/dev/null || [[ -L $link ]] || exit
  partial=$(mktemp "$dir/.partial-XXXXXX") || exit
  trap 'rm -f "$partial"' EXIT
  {
    # A driver does not send these settings to the masters, but it sends its executors' options.
    # shellcheck disable=SC2016 # Spark substitutes the variables
    echo spark.executor.defaultJavaOptions '-Dfiresteel.spark.ui.view.acls="${spark.ui.view.acls}"' \
      '-Dfiresteel.spark.ui.view.acls.groups="${spark.ui.view.acls.groups}"'
    # The cluster's event log settings are defaults, and only for users without a directory of their own.
    grep -qs '^[[:space:]]*spark\.eventLog\.dir' "$own/spark-defaults.conf" ||
      sed -n '/^spark\.eventLog\./p' "$cluster/spark-defaults.conf"
    [[ ! -e $own/spark-defaults.conf ]] || cat "$own/spark-defaults.conf" || exit
    printf '\n\n' # ends a last line that has no line break, or a backslash
    sed '/^spark\.eventLog\./d' "$cluster/spark-defaults.conf"
  } >|"$partial" && mv -f "$partial" "$dir/spark-defaults.conf" && printf %s "$dir"
)

# firesteel_setting NAME ARGUMENT... prints the value that a Spark command gives a property: by an option before the
# application, or else in its properties file.
firesteel_setting() (
  set +eu
  name=$1 value='' own_flag='' file=$SPARK_CONF_DIR/spark-defaults.conf
  shift
  [[ $1 != org.apache.* ]] || shift
  [[ $1 != *-shell-main ]] || shift
  while [[ $1 == -* ]]; do
    case $1 in
      -v | -h | --verbose | --help | --version | --supervise | --load-spark-defaults) shift && continue ;;
      --*=*) option=${1%%=*} argument=${1#*=} ;;
      *) option=$1 argument=$2 && shift ;;
    esac
    shift
    case $option:$name in
      --master:spark.master | --deploy-mode:spark.submit.deployMode) own_flag=$argument ;;
      --conf:* | -c:*) [[ $argument != "$name="* ]] || value=${argument#*=} ;;
      --properties-file:*) file=$argument ;;
    esac
  done
  value=${own_flag:-$value}
  # A pipe can be read only once, and Spark needs it.
  [[ -n $value || ! -f $file ]] ||
    value=$(sed -n "s/^[[:space:]]*${name//./\\.}[[:space:]=:]\{1,\}\([^[:space:]]*\).*/\1/p" "$file" | tail -n 1)
  printf %s "$value"
)

# firesteel_protect_ui closes the UI of a client-mode driver to all but the masters' proxy. A system property has
# the lowest precedence, so the user's own spark.ui.filters applies instead.
firesteel_protect_ui() {
  local package=jakarta
  ! (cd "${SPARK_HOME-}/jars" && compgen -G 'spark-core_*-3.*.jar') &>/dev/null || package=javax
  [[ -f $SPARK_CONF_DIR/firesteel/$package/TokenFilter.class ]] || return 0
  export SPARK_SUBMIT_OPTS="-Dspark.ui.filters=firesteel.$package.TokenFilter ${SPARK_SUBMIT_OPTS-}"
}

# firesteel_add_plugins CLUSTER CATALOG OWN adds the plugins of a client-mode driver. OWN is the user's
# spark.plugins.defaultList, which takes precedence over a system property. On a cluster with users, the plugin that
# reads spark.firesteel.catalog is always added, because an application can set that property in its code.
firesteel_add_plugins() {
  local cluster=$1
  local list=spark.plugins.defaultList
  local plugins=firesteel.SharedPaths
  local may_select_catalog=$2
  [[ ! -f $cluster/storage-dir ]] || may_select_catalog=yes
  if [[ -n $3 ]]; then
    list=spark.plugins
  elif [[ -f $SPARK_CONF_DIR/firesteel/TeamCatalog.class && -n $may_select_catalog ]]; then
    plugins=firesteel.TeamCatalog,$plugins
  fi
  [[ ! -f $SPARK_CONF_DIR/firesteel/SharedPaths.class ]] ||
    export SPARK_SUBMIT_OPTS="-D$list=$plugins ${SPARK_SUBMIT_OPTS-}"
  [[ ! -s $cluster/storage-dir ]] || export FIRESTEEL_STORAGE_DIR=${FIRESTEEL_STORAGE_DIR:-$(<"$cluster/storage-dir")}
  [[ ! -f $cluster/catalogs.properties ]] || export FIRESTEEL_CATALOGS=$cluster/catalogs.properties
  [[ ! -x $cluster/bin/chmod ]] || export PATH=$cluster/bin:$PATH
}

# firesteel_add_classes CLUSTER ARGUMENT... selects Firesteel's classes, but only for a driver that has them: one
# that runs on this host, for a standalone cluster.
firesteel_add_classes() {
  local cluster=$1 master mode catalog plugins
  shift
  master=$(firesteel_setting spark.master "$@")
  mode=$(firesteel_setting spark.submit.deployMode "$@")
  catalog=$(firesteel_setting spark.firesteel.catalog "$@")
  if [[ $master == yarn || $master == k8s://* ]]; then
    [[ -z $catalog ]] || echo "clusterctl: spark.firesteel.catalog is not applied with the master $master" >&2
  elif [[ ${mode:-${DEPLOY_MODE-}} != cluster ]]; then
    firesteel_protect_ui
    plugins=$(firesteel_setting spark.plugins.defaultList "$@")
    firesteel_add_plugins "$cluster" "$catalog" "$plugins"
    [[ -z $catalog || ${plugins:-firesteel.TeamCatalog} == *firesteel.TeamCatalog* ]] ||
      echo "clusterctl: spark.firesteel.catalog is not applied: add firesteel.TeamCatalog to spark.plugins.defaultList" >&2
  fi
}

# firesteel_start_fast CLUSTER lets a client-mode driver use a class data archive. Only spark-class knows the
# driver's command line. If another script has loaded this file, as pyspark does, spark-class will not load it again.
firesteel_start_fast() {
  [[ -f $1/fast-start.sh && ! ${FIRESTEEL_CLASS_DATA-} =~ ^(0|[fF]|false|False|FALSE)$ ]] || return 0
  if [[ ${0##*/} == spark-class ]]; then
    . "$1/fast-start.sh"
  elif [[ ${0##*/} == pyspark && -z ${FIRESTEEL_FAST_START-} ]]; then
    # Bash expands BASH_ENV, so the path is in another variable.
    # shellcheck disable=SC2016
    export FIRESTEEL_FAST_START=$1/fast-start.sh FIRESTEEL_USER_BASH_ENV=${BASH_ENV-} BASH_ENV='$FIRESTEEL_FAST_START'
  fi
}

# firesteel_select CLUSTER ARGUMENT... applies the cluster's settings to a Spark command.
firesteel_select() {
  local cluster=$1 merged argument master secret options
  if [[ ! -f $cluster/spark-defaults.conf ]]; then
    echo "clusterctl: logged out, so the cluster's Spark settings do not apply; log in and run clusterctl env" >&2
    return
  fi
  if ! merged=$(firesteel_merge "$SPARK_CONF_DIR" "$cluster"); then
    echo "clusterctl: cannot combine the Spark settings of $SPARK_CONF_DIR and $cluster" >&2
    exit 1
  fi
  SPARK_CONF_DIR=$merged
  firesteel_add_classes "$@"
  firesteel_start_fast "$cluster"
  # With --properties-file, Spark does not read spark-defaults.conf.
  for argument in "$@"; do
    if [[ $argument == --properties-file || $argument == --properties-file=* ]]; then
      . "$cluster/settings.sh"
      export MASTER=$master SPARK_SUBMIT_OPTS="${SPARK_SUBMIT_OPTS-} $options"
      [[ -z $secret ]] || export _SPARK_AUTH_SECRET=$secret
      break
    fi
  done
}

# firesteel_remote ARGUMENT... succeeds if a Spark command asks for Spark Connect, which excludes a master URL.
firesteel_remote() {
  local argument
  for argument in "$@"; do
    case $argument in
      --remote | --remote=* | spark.remote=* | --conf=spark.remote=*) return 0 ;;
    esac
  done
  return 1
}

firesteel_cluster=${BASH_SOURCE[0]%/*}
# Other commands stay classic Spark, and must not pass the user's token on with their SPARK_* variables.
if [[ -n ${FIRESTEEL_CONNECT_URL-} ]] && ! firesteel_remote "$@"; then
  [[ ${SPARK_REMOTE-} != "$FIRESTEEL_CONNECT_URL"* ]] || unset SPARK_REMOTE
  [[ ${SPARK_CONNECT_AUTHENTICATE_TOKEN-} != fs-* ]] || unset SPARK_CONNECT_AUTHENTICATE_TOKEN
fi
SPARK_CONF_DIR=${FIRESTEEL_USER_SPARK_CONF_DIR:-${SPARK_HOME:+$SPARK_HOME/conf}}
if [[ -n $SPARK_CONF_DIR && -f $SPARK_CONF_DIR/spark-env.sh ]]; then
  . "$SPARK_CONF_DIR/spark-env.sh"
fi
# Daemons that are started from this shell, clusterd included, must not take a user's secret for the cluster's.
if [[ ${BASH_SOURCE[1]-} == */load-spark-env.sh && ${1-} != org.apache.spark.deploy.*.* &&
  ! $0 =~ (start|stop)-(all|master|workers?|history-server)\.sh$ ]] && ! firesteel_remote "$@"; then
  firesteel_select "$firesteel_cluster" "$@"
fi
[[ -n $SPARK_CONF_DIR ]] || unset SPARK_CONF_DIR
unset -f firesteel_merge firesteel_protect_ui firesteel_add_plugins firesteel_select firesteel_remote
unset -f firesteel_start_fast firesteel_setting firesteel_add_classes
unset firesteel_cluster
