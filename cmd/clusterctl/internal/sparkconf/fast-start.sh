# shellcheck shell=bash disable=SC1090
# Written by clusterctl env; do not edit. Spark's spark-class sources this file, through spark-env.sh or BASH_ENV.
# Its last command is exec with the driver's command line, to which clusterctl adds a class data archive.

if [[ ${0##*/} == spark-class ]] && ! shopt -oq posix; then
  exec() {
    local clusterctl=@CLUSTERCTL@ word words=()
    unset -f exec
    if [[ " $* " == *" org.apache.spark.deploy.SparkSubmit "* ]]; then
      if [[ ${BASH_ENV-} == "\$FIRESTEEL_FAST_START" ]]; then
        BASH_ENV=${FIRESTEEL_USER_BASH_ENV-}
        [[ -n $BASH_ENV ]] || unset BASH_ENV
        unset FIRESTEEL_FAST_START FIRESTEEL_USER_BASH_ENV
      fi
      if [[ -x $clusterctl ]]; then
        while IFS= read -r -d '' word; do
          words+=("$word")
        done < <(printf '%s\0' "$@" | "$clusterctl" @COMMAND@ launch $$ && printf 'complete\0')
      else
        echo "clusterctl: starting without a class data archive: $clusterctl not found; run clusterctl env again" >&2
      fi
      if ((${#words[@]} > 1)) && [[ ${words[${#words[@]} - 1]} == complete ]]; then
        set -- "${words[@]:0:${#words[@]}-1}"
      fi
    fi
    builtin exec "$@"
  }
  export -nf exec # Spark sources spark-env.sh with "set -a"
fi

# If this file stands in for your own BASH_ENV, that is expanded and sourced as bash does.
if [[ ${#BASH_SOURCE[@]} == 1 && -n ${FIRESTEEL_USER_BASH_ENV-} ]]; then
  eval "firesteel_own=\"${FIRESTEEL_USER_BASH_ENV//\"/\\\"}\""
  [[ $firesteel_own == */* ]] || firesteel_own=./$firesteel_own
  [[ ! -e $firesteel_own ]] || . "$firesteel_own"
  unset firesteel_own
fi
