# Completion for vrms, vrms-backup, vrms-lab and vrms-sim: the program itself tells what may come.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

_vrms() { # COMMAND WORD PREVIOUS, as complete(1) of bash gives them
	local line=${COMP_LINE:0:COMP_POINT} last word words
	# shellcheck disable=SC2162 # backslashes are the user's quotes
	read -a words <<<"$line"
	[[ $line != *[[:space:]] ]] || words+=("")
	last=${words[${#words[@]} - 1]}
	# Readline replaces only what follows the last of its own separators, such as '='.
	local kept=${last%"${last##*["$COMP_WORDBREAKS"]}"}
	COMPREPLY=()
	while IFS= read -r word; do
		printf -v word %q "${word#"$kept"}" # names of VMs may hold anything
		COMPREPLY+=("$word")
	done < <("$1" --complete "${words[@]:1}" 2>/dev/null)
}
complete -o default -F _vrms vrms vrms-backup vrms-lab vrms-sim
