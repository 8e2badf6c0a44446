# shellcheck shell=bash disable=SC1090
# Written by clusterctl env; do not edit. Spark's spark-class sources this file, through spark-env.sh or BASH_ENV.
# Its last command is exec with the driver's command line, to which clusterctl adds a class data archive.

# If this file stands in for your own BASH_ENV, that is expanded and sourced as bash does.
if [[ ${#BASH_SOURCE[@]} == 1 && -n ${FIRESTEEL_USER_BASH_ENV-} ]]; then
  eval "firesteel_own=\"${FIRESTEEL_USER_BASH_ENV//\"/\\\"}\""
  [[ $firesteel_own != \~/* ]] || firesteel_own=$HOME${firesteel_own#\~}
  [[ $firesteel_own == */* ]] || firesteel_own=./$firesteel_own
  [[ ! -e $firesteel_own ]] || . "$firesteel_own"
  unset firesteel_own
fi

if [[ ${0##*/} == spark-class ]] && shopt -oq posix; then
  echo "clusterctl: starting without a class data archive: bash is in POSIX mode" >&2
elif [[ ${0##*/} == spark-class ]]; then
  exec() {
    # The driver inherits these if the user has exported the same names.
    local firesteel_program=@CLUSTERCTL@ firesteel_word firesteel_words=()
    unset -f exec
    if [[ $* == *org.apache.spark.deploy.SparkSubmit* ]]; then
      if [[ ${BASH_ENV-} == "\$FIRESTEEL_FAST_START" ]]; then
        BASH_ENV=${FIRESTEEL_USER_BASH_ENV-}
        [[ -n $BASH_ENV ]] || unset BASH_ENV
        unset FIRESTEEL_FAST_START FIRESTEEL_USER_BASH_ENV
      fi
      # If the program was in a temporary directory, another account may have created its path since.
      if [[ -x $firesteel_program && $(stat -c %u -- @PATHS@ 2>&1 | tr '\n' ,) == @OWNERS@ ]]; then
        while IFS= read -r -d '' firesteel_word; do
          firesteel_words+=("$firesteel_word")
        done < <(printf '%s\0' "$@" | "$firesteel_program" @COMMAND@ launch $$ && printf 'complete\0')
      else
        echo "clusterctl: starting without a class data archive: $firesteel_program is missing or has another" \
          "owner; run clusterctl env again" >&2
      fi
      if ((${#firesteel_words[@]} > 1)) && [[ ${firesteel_words[${#firesteel_words[@]} - 1]} == complete ]]; then
        set -- "${firesteel_words[@]:0:${#firesteel_words[@]}-1}"
      fi
    fi
    builtin exec "$@"
  }
  export -nf exec # Spark sources spark-env.sh with "set -a"
fi
