# Completions of sluice for bash. Written by "sluice completions bash".

# Reads the line up to the cursor as bash does, but runs nothing and ignores COMP_WORDBREAKS. Sets typed to the words
# without their quotes, open to the quote that is not closed, and kept to the part of the last word that readline keeps.
__sluice_read() {
  local line=${COMP_LINE:-${COMP_WORDS[*]}} i n=0 c before
  line=${line:0:${COMP_POINT:-${#line}}}
  typed=() open= kept=
  for ((i = 0; i < ${#line}; i++)); do
    c=${line:i:1}
    if [[ $c == "$open" ]]; then
      open= kept=$before
    elif [[ $c == "\\" && $open != "'" ]]; then
      ((i++))
      c=${line:i:1}
      if [[ -n $open && $c != [\$\`\"\\] ]]; then c="\\$c"; fi
      typed[n]+=$c
    elif [[ -n $open ]]; then
      typed[n]+=$c
    elif [[ $c == [\"\'] ]]; then
      typed[n]+=
      open=$c before=$kept kept=${typed[n]}
    elif [[ $c == [[:space:]] ]]; then
      if [[ -n ${typed[n]+set} ]]; then ((n++)); fi
      kept=
    else
      typed[n]+=$c
      # Readline takes an "@" for the beginning of a word.
      if [[ $COMP_WORDBREAKS == *"$c"* ]]; then kept=${typed[n]%@}; fi
    fi
  done
  typed[n]+=
}

# The names of all topics, groups and the like, one a line.
__sluice_names() {
  if [[ $1 == context ]]; then
    sluice context list 2>/dev/null | cut -f2
    return
  fi
  local i options=()
  for ((i = 1; i < ${#typed[@]} - 1; i++)); do
    case ${typed[i]} in
      -b | --bootstrap | --context) options+=("${typed[i]}" "${typed[i + 1]}") ;;
      --bootstrap=* | --context=*) options+=("${typed[i]}") ;;
    esac
  done
  sluice "$1" list --timeout 500ms "${options[@]}" 2>/dev/null | cut -f1
}

# Offers those lines of standard input that begin with what is typed. Others chose the names: they go in quoted.
__sluice_offer() {
  local name quoted
  while IFS= read -r name; do
    if [[ -z $name || $name != "$cur"* ]]; then continue; fi
    name=$option$name
    name=${name#"$kept"}
    printf -v quoted %q "$name"
    if [[ -z $open ]]; then
      name=$quoted
    elif [[ $open$name == "'"*"'"* || $open$name == '"'*[\"\$\`\\!]* ]]; then
      # This closes the quote, and opens and closes it again: readline drops one where two meet, and adds none to one.
      name=$open$open$quoted$open$open
    fi
    COMPREPLY+=("$name")
  done
}

_sluice() {
  local typed open kept last cur prev option= words= names=
  COMPREPLY=()
  __sluice_read
  last=$((${#typed[@]} - 1))
  cur=${typed[last]} prev=${typed[last - 1]}
  if [[ $cur == --*=* ]]; then
    prev=${cur%%=*} cur=${cur#*=}
    option=$prev=
  fi
  case $last:${typed[1]} in
    1:*) words="broker controller topic produce consume work group schema config apply export user transaction acl quota cluster certificate log stream dashboard bench doctor telemetry context demo help completions --help --version" ;;
    2:topic) words="create list describe producers clone analyze alter delete trim accept-loss --help" ;;
    2:group) words="list describe reset delete redrive jobs cancel-job run-job clone export import --help" ;;
    2:schema) words="list show register check compatibility mode delete export import --help" ;;
    2:config) words="list get set --help" ;;
    2:user) words="create list password delete --help" ;;
    2:transaction) words="list describe abort --help" ;;
    2:acl) words="list add remove explain --help" ;;
    2:quota) words="list add remove --help" ;;
    2:cluster) words="status quorum connections reassign disks elect drain remove recover handover balance features upgrade log-level --help" ;;
    2:log) words="dump verify --help" ;;
    2:stream) words="run test deploy query reset list logs pause resume remove --help" ;;
    2:telemetry) words="subscribe list unsubscribe --help" ;;
    2:context) words="list set use remove --help" ;;
    *) __sluice_words ;;
  esac
  if [[ -n $words ]]; then names=$(printf '%s\n' $words); fi
  __sluice_offer <<<"$names"
}

# Sets words to those of the program, or names to those of a cluster. Where both stay empty, bash completes files.
__sluice_words() {
  case "${typed[1]} ${typed[2]}" in
    "broker "*)
      case $prev in
        --config) : ;;
        --set) : ;;
        --node-id) : ;;
        --listen) : ;;
        --advertise) : ;;
        --tls) : ;;
        --users) : ;;
        --controller-listen) : ;;
        --join) : ;;
        --controllers) : ;;
        --data-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --http) : ;;
        --add-scram) : ;;
        --rack) : ;;
        --log-level) words="trace debug info warning error" ;;
        --log-format) words="text json" ;;
        --cores) : ;;
        --apply) : ;;
        --read-only-from) : ;;
        --roles) : ;;
        *) case $cur in
          -*) words="--config --set --node-id --listen --advertise --tls --users --controller-listen --join --controllers --data-dir --ephemeral --http --add-scram --rack --log-level --log-format --cores --apply --read-only-from --roles -h --help" ;;
        esac ;;
      esac ;;
    "controller "*)
      case $prev in
        --config) : ;;
        --set) : ;;
        --node-id) : ;;
        --listen) : ;;
        --advertise) : ;;
        --tls) : ;;
        --users) : ;;
        --controller-listen) : ;;
        --join) : ;;
        --controllers) : ;;
        --data-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --http) : ;;
        --add-scram) : ;;
        --rack) : ;;
        --log-level) words="trace debug info warning error" ;;
        --log-format) words="text json" ;;
        *) case $cur in
          -*) words="--config --set --node-id --listen --advertise --tls --users --controller-listen --join --controllers --data-dir --ephemeral --http --add-scram --rack --log-level --log-format -h --help" ;;
        esac ;;
      esac ;;
    "topic create")
      case $prev in
        -p | --partitions) : ;;
        -r | --replication-factor) : ;;
        -c | --config) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partitions -r --replication-factor -c --config --if-not-exists --validate-only --dry-run --context -b --bootstrap --timeout --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "topic list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--internal --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--all-configs --storage --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic producers")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic clone")
      case $prev in
        --to) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic analyze")
      case $prev in
        --last) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--last --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic alter")
      case $prev in
        -p | --partitions) : ;;
        -c | --config) : ;;
        -d | --delete-config) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partitions -c --config -d --delete-config --dry-run --force --context -b --bootstrap --timeout --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic delete")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--if-exists -y --yes --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic trim")
      case $prev in
        --before) : ;;
        --partition) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--before --partition --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic accept-loss")
      case $prev in
        --partition) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--partition --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "produce "*)
      case $prev in
        -f | --file) : ;;
        -o | --format) words="line json csv" ;;
        -k | --key-separator) : ;;
        --null) : ;;
        -H | --header) : ;;
        --schema) : ;;
        --key-schema) : ;;
        --message) : ;;
        --key-message) : ;;
        --registry) : ;;
        -p | --partition) : ;;
        --partitioner) words="java librdkafka sarama keep" ;;
        --delay) : ;;
        --acks) words="all -1 1 0" ;;
        -z | --compression) words="none gzip snappy lz4 zstd" ;;
        --rate) : ;;
        --value) : ;;
        --key) : ;;
        --template) : ;;
        -n | --count) : ;;
        --key-column) : ;;
        --json-column) : ;;
        --delimiter) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-f --file -o --format -k --key-separator --null --tombstone -H --header --schema --key-schema --no-register --message --key-message --registry -p --partition --partitioner --delay --acks -z --compression --transaction --rate --value --key --whole --template -n --count --key-column --json-column --delimiter --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "consume "*)
      case $prev in
        --from) : ;;
        --until) : ;;
        -p | --partition) : ;;
        --filter) : ;;
        -n | --count) : ;;
        --format) : ;;
        -o) : ;;
        --null) : ;;
        --key-as) : ;;
        --value-as) : ;;
        --registry) : ;;
        -g | --group) names=$(__sluice_names group) ;;
        --assignor) words="range roundrobin cooperative-sticky" ;;
        --session-timeout) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--from --until -p --partition --filter -n --count -e --exit --committed --format -o --json-values --null --no-decode --key-as --value-as --registry -g --group --assignor --session-timeout --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "work "*)
      case $prev in
        --post) : ;;
        -g | --group) names=$(__sluice_names group) ;;
        -P | --parallel) : ;;
        --timeout) : ;;
        --rate) : ;;
        --attempts) : ;;
        --backoff) : ;;
        --max-backoff) : ;;
        --reject-code) : ;;
        --postpone) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --connect-timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--post -g --group -P --parallel --timeout --rate --attempts --backoff --max-backoff --reject-code --postpone -e --exit --context -b --bootstrap --connect-timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "group list")
      case $prev in
        --state) words="stable empty preparingrebalance completingrebalance dead assigning reconciling" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "group describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--times --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group reset")
      case $prev in
        --topic) : ;;
        --to) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --all-topics --to --share --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group delete")
      case $prev in
        --topic) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--if-exists --topic --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group redrive")
      case $prev in
        --from) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--from --limit --skip-unsendable --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group jobs")
      case $prev in
        --state) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --limit --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group cancel-job")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --partition) : ;;
        --offset) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --partition --offset --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group run-job")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --partition) : ;;
        --offset) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --partition --offset --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group clone")
      case $prev in
        --to) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group export")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group import")
      case $prev in
        -f | --file) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-f --file --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "schema list")
      case $prev in
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--all --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema show")
      case $prev in
        --version) : ;;
        --id) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--version --id --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema register")
      case $prev in
        --type) words="AVRO JSON PROTOBUF" ;;
        --reference) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--type --reference --normalize --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema check")
      case $prev in
        --type) words="AVRO JSON PROTOBUF" ;;
        --reference) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--type --reference --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema compatibility")
      case $prev in
        --to) words="NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --unset --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema mode")
      case $prev in
        --to) words="READWRITE READONLY READONLY_OVERRIDE IMPORT FORWARD" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --unset --force --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema delete")
      case $prev in
        --version) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--version --permanent --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema export")
      case $prev in
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema import")
      case $prev in
        -f | --file) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-f --file --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "config list")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --all --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "config get")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) words="cleanup.policy compression.gzip.level compression.lz4.level compression.type compression.zstd.level delete.retention.ms errors.deadletterqueue.group.enable file.delete.delay.ms flush.messages flush.ms follower.replication.throttled.replicas index.interval.bytes internal.segment.bytes leader.replication.throttled.replicas local.retention.bytes local.retention.ms max.compaction.lag.ms max.decompressed.message.bytes max.message.bytes message.timestamp.after.max.ms message.timestamp.before.max.ms message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable retention.bytes max.decompressed.batch.bytes retention.disk.percent retention.ms segment.bytes segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable confluent.key.schema.validation confluent.key.subject.name.strategy confluent.value.schema.validation confluent.value.subject.name.strategy redpanda.key.schema.id.validation redpanda.key.subject.name.strategy redpanda.value.schema.id.validation redpanda.value.subject.name.strategy schema.data.validation" ;;
        esac ;;
      esac ;;
    "config set")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="cleanup.policy compression.gzip.level compression.lz4.level compression.type compression.zstd.level delete.retention.ms errors.deadletterqueue.group.enable file.delete.delay.ms flush.messages flush.ms follower.replication.throttled.replicas index.interval.bytes internal.segment.bytes leader.replication.throttled.replicas local.retention.bytes local.retention.ms max.compaction.lag.ms max.decompressed.message.bytes max.message.bytes message.timestamp.after.max.ms message.timestamp.before.max.ms message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable retention.bytes max.decompressed.batch.bytes retention.disk.percent retention.ms segment.bytes segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable confluent.key.schema.validation confluent.key.subject.name.strategy confluent.value.schema.validation confluent.value.subject.name.strategy redpanda.key.schema.id.validation redpanda.key.subject.name.strategy redpanda.value.schema.id.validation redpanda.value.subject.name.strategy schema.data.validation" ;;
        esac ;;
      esac ;;
    "apply "*)
      case $prev in
        --scope) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--plan --dry-run --prune --scope -y --yes --force --reset-secrets --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "export "*)
      case $prev in
        --only) words="configs topics groups schemas quotas acls users" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--only --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
        esac ;;
      esac ;;
    "user create")
      case $prev in
        --new-password-file) : ;;
        --iterations) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--new-password-file --iterations --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "user list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "user password")
      case $prev in
        --new-password-file) : ;;
        --iterations) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--new-password-file --iterations --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names user) ;;
        esac ;;
      esac ;;
    "user delete")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names user) ;;
        esac ;;
      esac ;;
    "transaction list")
      case $prev in
        --state) words="Empty Ongoing PrepareCommit PrepareAbort CompleteCommit CompleteAbort" ;;
        --open-for) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --open-for --hanging --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "transaction describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names transaction) ;;
        esac ;;
      esac ;;
    "transaction abort")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--hanging --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names transaction) ;;
        esac ;;
      esac ;;
    "acl list")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl add")
      case $prev in
        --host) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--deny --host --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl remove")
      case $prev in
        --host) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--deny --allow --host --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl explain")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --resource) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --resource --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "quota list")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "quota add")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "quota remove")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster status")
      case $prev in
        -w | --watch) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-w --watch --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster quorum")
      case $prev in
        --address) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--address --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="add remove" ;;
        esac ;;
      esac ;;
    "cluster connections")
      case $prev in
        --broker) : ;;
        --match) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--broker --match --limit --metrics --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster reassign")
      case $prev in
        -p | --partition) : ;;
        -f | --file) : ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partition -f --file --execute --cancel --throttle --wait --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster disks")
      case $prev in
        -m | --move) : ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-m --move --throttle --wait --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster elect")
      case $prev in
        -p | --partition) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partition --preferred --unclean --all --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "cluster drain")
      case $prev in
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--fewer-replicas --throttle --plan --dry-run --cancel --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster remove")
      case $prev in
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--fewer-replicas --throttle --yes --cancel --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster recover")
      case $prev in
        --lost) : ;;
        --from) : ;;
        --cluster) : ;;
        --node-id) : ;;
        --config) : ;;
        --set) : ;;
        *) case $cur in
          -*) words="--lost --from --cluster --node-id --config --set -h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "cluster handover")
      case $prev in
        --from) : ;;
        --config) : ;;
        --set) : ;;
        *) case $cur in
          -*) words="--from --config --set -h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "cluster balance")
      case $prev in
        --max-moves) : ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--plan --dry-run --max-moves --throttle --wait --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster features")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster upgrade")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster log-level")
      case $prev in
        --broker) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--broker --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="trace debug info warning error" ;;
        esac ;;
      esac ;;
    "certificate "*)
      case $prev in
        --client) : ;;
        --dir) compopt +o default -o dirnames 2>/dev/null ;;
        --days) : ;;
        *) case $cur in
          -*) words="--client --dir --days -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "log dump")
      case $prev in
        --from) : ;;
        --decode) words="auto offsets transactions metadata share none" ;;
        -o | --output) words="text json" ;;
        *) case $cur in
          -*) words="--batches --from --decode -o --output -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "log verify")
      case $prev in
        --config) : ;;
        --set) : ;;
        -o | --output) words="text json" ;;
        *) case $cur in
          -*) words="--deep --config --set -o --output -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream run")
      case $prev in
        --application-id) : ;;
        --state-dir) : ;;
        --guarantee) words="exactly-once at-least-once" ;;
        --dead-letter-topic) names=$(__sluice_names topic) ;;
        --late-topic) names=$(__sluice_names topic) ;;
        --idle-timeout) : ;;
        --commit-interval) : ;;
        --session-timeout) : ;;
        --standby-replicas) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--application-id --state-dir --guarantee --dead-letter-topic --late-topic --idle-timeout --accept-state-changes --commit-interval --session-timeout --standby-replicas --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream test")
      case $prev in
        -i | --input) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --advance) : ;;
        --idle-timeout) : ;;
        --registry) : ;;
        --schema) : ;;
        --format) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-i --input --topic --advance --order --idle-timeout --registry --schema --format --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream deploy")
      case $prev in
        --name) : ;;
        --guarantee) words="exactly-once at-least-once" ;;
        --dead-letter-topic) names=$(__sluice_names topic) ;;
        --late-topic) names=$(__sluice_names topic) ;;
        --idle-timeout) : ;;
        --commit-interval) : ;;
        --session-timeout) : ;;
        --standby-replicas) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--name --guarantee --dead-letter-topic --late-topic --idle-timeout --accept-state-changes --commit-interval --session-timeout --standby-replicas --registry --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream query")
      case $prev in
        --from) : ;;
        --to) : ;;
        --since) : ;;
        --until) : ;;
        -n | --limit) : ;;
        --wait) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--from --to --since --until -n --limit --wait --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream reset")
      case $prev in
        --state-dir) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --state-dir --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "stream logs")
      case $prev in
        -n | --last) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-n --last -f --follow --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream pause")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream resume")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream remove")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "dashboard "*)
      case $prev in
        --http) : ;;
        --http-tls) : ;;
        --allow-host) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--http --http-tls --allow-host --login --no-login --read-only --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
        esac ;;
      esac ;;
    "bench "*)
      case $prev in
        --rate) : ;;
        --size) : ;;
        --duration) : ;;
        --acks) words="all -1 1 0" ;;
        -z | --compression) words="none gzip snappy lz4 zstd" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--rate --size --duration --acks -z --compression --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "doctor "*)
      case $prev in
        --bundle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--bundle --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "telemetry subscribe")
      case $prev in
        --metrics) : ;;
        --match) : ;;
        --interval-ms) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--metrics --match --interval-ms --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "telemetry list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "telemetry unsubscribe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "context list")
      case $prev in
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "context set")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "context use")
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "context remove")
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "demo "*)
      case $prev in
        --brokers) : ;;
        --http) : ;;
        *) case $cur in
          -*) words="--brokers --http --idle --logs -h --help" ;;
        esac ;;
      esac ;;
    "help "*)
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) words="broker controller topic produce consume work group schema config apply export user transaction acl quota cluster certificate log stream dashboard bench doctor telemetry context demo help completions tutorial clients concepts safety compared typescript scripting console searching consumer-groups queues workers retention exactly-once streams schema-values schema-registry cluster-file testing running clustering sizing remote-storage buckets security monitoring damage backup upgrading troubleshooting migrating stream-reference rest limits configs metrics" ;;
        esac ;;
      esac ;;
    "completions "*)
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) words="bash zsh fish powershell" ;;
        esac ;;
      esac ;;
  esac
}

complete -o default -F _sluice sluice
