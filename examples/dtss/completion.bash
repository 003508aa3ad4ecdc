# SPDX-License-Identifier: MIT
#
# Completion of dtss for bash; zsh takes it after: autoload -Uz bashcompinit && bashcompinit

# The options of a command, as it says itself; of dtss when there is none.
_dtss_options() {
	[[ $1 == help ]] && echo --all && return
	dtss help ${1:---all} 2>/dev/null | sed -n 's/^  \(-[a-z], \)\{0,1\}\(--[a-z-]*\).*/\2/p'
}

_dtss_commands='run submit ls errors show logs result artifacts step progress wait why eta events top cancel retry mark hold release promote priority timeout send rm workers drain cordon uncordon queue limit stats what-if cluster cell token usage audit states runs rerun graph rehearse workflow group cron schedule apply signal outbox ui up down store'
# The second words of commands that have two.
_dtss_seconds() {
	case $1 in
	cell) echo add ls rm ;;
	cluster) echo status init renew invite remove recover resume ;;
	cron) echo next ;;
	group) echo ls close ;;
	limit) echo ls set ;;
	queue) echo ls pause resume set ;;
	store) echo backup restore check copy reopen gc ;;
	token) echo create ls rotate revoke ;;
	workers) echo ls forget ;;
	workflow) echo schema ;;
	schedule) echo add edit ls show pause resume fire rm backfill import ;;
	esac
}

_dtss_states='blocked held delayed ready leased running succeeded failed cancelled skipped expired quarantined'

_dtss_causes='exit signal timeout start_failed out_of_memory rejected released lost cancel dependency start_deadline
	lost_max attempts rule'

_dtss_columns='id state name queue worker tries age runtime end waits created started finished reason command labels tags key
	priority cause retry_of retried_by indices index owner image progress snoozes peak_memory cpu_time item
	reason_code warnings args error'

# What an operand of a command may be, asked from the scheduler; silence when it does not answer.
_dtss_operands() {
	case $1 in
	show | logs | result | wait | why | eta | retry | rm) dtss ls --limit 200 --columns id 2>/dev/null ;;
	cancel) dtss ls --state blocked,held,delayed,ready,leased,running --limit 200 --columns id 2>/dev/null ;;
	hold) dtss ls --state blocked,delayed,ready --limit 200 --columns id 2>/dev/null ;;
	release) dtss ls --state held --limit 200 --columns id 2>/dev/null ;;
	promote) dtss ls --state delayed --limit 200 --columns id 2>/dev/null ;;
	priority) dtss ls --state blocked,held,delayed,ready --limit 200 --columns id 2>/dev/null ;;
	timeout) [[ $3 == [0-9]* ]] || _dtss_operands cancel ;;
	send) [[ $3 == send ]] && _dtss_operands cancel ;;
	artifacts) dtss ls --limit 200 --columns id 2>/dev/null; dtss runs 2>/dev/null | cut -f1 ;;
	store\ gc) ;;
	mark) [[ $3 == [0-9]* ]] && echo succeeded || dtss ls --limit 200 --columns id 2>/dev/null ;;
	runs) dtss schedule ls 2>/dev/null | cut -f1 ;;
	rerun) dtss runs 2>/dev/null | cut -f1 ;;
	drain | cordon | uncordon | workers\ forget) dtss workers 2>/dev/null | cut -f1 ;;
	graph) compgen -f -- "$2"; dtss group ls 2>/dev/null | cut -f1 ;;
	group\ close) dtss group ls 2>/dev/null | cut -f1 ;;
	apply | outbox | cluster\ recover | schedule\ import | store\ *) compgen -f -- "$2" ;;
	schedule\ add) compgen -c -- "$2" ;;
	schedule\ *) dtss schedule ls 2>/dev/null | cut -f1 ;;
	token\ rotate | token\ revoke) dtss token ls 2>/dev/null | cut -f1 ;;
	queue\ pause | queue\ resume | queue\ set) dtss queue ls 2>/dev/null | cut -f1 ;;
	cell\ rm) dtss cell ls 2>/dev/null | cut -f1 ;;
	limit\ *) dtss limit ls 2>/dev/null | cut -f1 ;;
	help) echo "$_dtss_commands" ;;
	run | submit | step) compgen -c -- "$2" ;;
	esac
}

_dtss() {
	local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} command= i
	for ((i = 1; i < COMP_CWORD; i++)); do
		case ${COMP_WORDS[i]} in
		--url | --server | --path | --token-file | --ca | --client-cert | --client-key) ((i++)) ;;
		-*) ;;
		*) command=${COMP_WORDS[i]} && break ;;
		esac
	done
	COMPREPLY=()
	if [[ -n $(_dtss_seconds "$command") ]]; then
		if ((i + 1 == COMP_CWORD)) && [[ "$command $word" != "workers -"* ]]; then
			COMPREPLY=($(compgen -W "$(_dtss_seconds "$command")" -- "$word")) && return
		fi
		[[ ${COMP_WORDS[i + 1]} == -* ]] || command+=" ${COMP_WORDS[i + 1]}"
	fi
	if [[ $before == --state && ($command == runs || $command == rerun) ]]; then
		COMPREPLY=($(compgen -W "queued running succeeded failed cancelled" -- "$word")) && return
	fi
	case $before in
	--state) COMPREPLY=($(compgen -W "$_dtss_states" -- "$word")) && return ;;
	--cause) COMPREPLY=($(compgen -W "$_dtss_causes" -- "$word")) && return ;;
	--to) [[ $command == artifacts ]] && COMPREPLY=($(compgen -d -- "$word")); return ;;
	--pull) COMPREPLY=($(compgen -W "missing always never" -- "$word")) && return ;;
	--steps) COMPREPLY=($(compgen -W "keep repeat" -- "$word")) && return ;;
	--fingerprint) COMPREPLY=($(compgen -W "$(dtss errors 2>/dev/null | cut -f6)" -- "$word")) && return ;;
	--network) COMPREPLY=($(compgen -W "none bridge host" -- "$word")) && return ;;
	--worker) COMPREPLY=($(compgen -W "$(dtss workers 2>/dev/null | cut -f1)" -- "$word")) && return ;;
	--group | --after-group) COMPREPLY=($(compgen -W "$(dtss group ls 2>/dev/null | cut -f1)" -- "$word")) && return ;;
	--schedule) COMPREPLY=($(compgen -W "$(dtss schedule ls 2>/dev/null | cut -f1)" -- "$word")) && return ;;
	--columns | --sort) COMPREPLY=($(compgen -W "$_dtss_columns" -- "$word")) && return ;;
	--file | -f | --lines | --each | --path | --token-file | --cell-token-file | --ca | --client-cert | --client-key | --cwd | --upload | --artifact | --config | --secrets-dir | --allow-volume) COMPREPLY=($(compgen -f -- "$word")) && return ;;
	esac
	if [[ $word == -* ]]; then
		COMPREPLY=($(compgen -W "$(_dtss_options "$command")" -- "$word"))
	elif [[ -z $command ]]; then
		COMPREPLY=($(compgen -W "$_dtss_commands help" -- "$word"))
	else
		COMPREPLY=($(compgen -W "$(_dtss_operands "$command" "$word" "$before")" -- "$word"))
	fi
}

complete -o default -F _dtss dtss
