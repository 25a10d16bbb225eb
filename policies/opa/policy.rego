# The policy of Cavra Actors in OPA's language (Rego v1), for deployments with an Open Policy Agent (CAVRA_OPA__URL).
#
# It gives the same verdicts as the built-in evaluator, from the same data (data.cavra.rules, made from policies/data.yaml). Commands are not taken apart
# here: input.facts holds every program that the step may start, as found behind wrappers and in scripts. docs/reference/policy.md describes input and result.
package cavra.policy

import rego.v1

profile := data.cavra.rules.profiles[input.profile]

# Undefined (an unknown profile, a missing field) stays undefined, and the caller denies it.
decision := {
	"allow": count(denied) == 0,
	"two_keys": count(two_keys) > 0,
	"approval": count(approvals) > 0,
	"rules": array.concat(array.concat([hit | some hit in denied], [hit | some hit in two_keys]), [hit | some hit in approvals]),
} if {
	profile
	is_array(input.facts.commands)
	is_array(input.facts.opaque)
}

# --- what stands against the step ---

denied contains hit if some hit in hits("deny")

denied contains {"id": "scope.allow-list", "reason": sprintf("%s is not on the allow-list of %s.", [command.path, input.profile])} if {
	profile.allow_list_only
	some command in input.facts.commands
	command.program != "(write)"
	not part_of_script(command)
	not on_allow_list(command)
}

denied contains {"id": "network.denied-host", "reason": sprintf("No step may reach %s.", [target])} if {
	some target in input.network
	host := trim(regex.replace(target, ":[^:]*$", ""), "[]")
	some name in data.cavra.rules.denied_hosts
	lower(name) == lower(host)
}

denied contains {"id": "network.none", "reason": "prod-critical gives no step on the worker the network."} if {
	input.profile == "prod-critical"
	count(input.network) > 0
}

two_keys contains hit if some hit in hits("two_keys")

two_keys contains {"id": "two-key.high-blast", "reason": "A step of high blast radius needs two approvals."} if input.blast_radius == "high"

two_keys contains {"id": "two-key.declared-destructive", "reason": "The step destroys something; that needs two approvals."} if input.destructive

two_keys contains {"id": "two-key.irreversible", "reason": "The step cannot be undone; where a rollback is mandatory that needs two approvals."} if input.without_way_back

approvals contains hit if some hit in hits("approval")

hits(effect) := {{"id": rule.id, "reason": rule.reason} |
	some rule in data.cavra.rules.rules
	rule.effect == effect
	rule_fits(rule)
}

# --- rules: absent conditions do not restrict, the others must all hold ---

rule_fits(rule) if {
	profile_fits(rule)
	rule_targets_fit(rule)
	some hidden in input.facts.opaque
	hidden.kind in rule.opaque
}

rule_fits(rule) if {
	not rule.opaque
	profile_fits(rule)
	rule_targets_fit(rule)
	some command in input.facts.commands
	command_fits(rule, command)
}

command_fits(rule, command) if {
	programs_fit(rule, command)
	accounts_fit(rule, command)
	arguments_fit(rule, command)
	prefixes_fit(rule, command)
	options_fit(rule, command)
	services_fit(rule, command)
	sql_fits(rule, command)
}

profile_fits(entry) if not entry.profiles

profile_fits(entry) if input.profile in entry.profiles

rule_targets_fit(rule) if not rule.targets

rule_targets_fit(rule) if {
	some target in input.targets
	some pattern in rule.targets
	name_fits(pattern, target)
}

programs_fit(rule, _) if not rule.programs

programs_fit(rule, command) if {
	some pattern in rule.programs
	name_fits(pattern, command.program)
}

# Of rules and of allow-list entries: the account that a command gets on a host by sudo or doas.
accounts_fit(entry, _) if not entry.accounts

accounts_fit(entry, command) if {
	some pattern in entry.accounts
	name_fits(pattern, command["as"])
}

arguments_fit(rule, _) if not rule.arguments

# A word that may become other words could be any argument: enough to ask for two approvals, not enough to deny.
arguments_fit(rule, command) if {
	rule.arguments
	rule.effect != "deny"
	some word in command.arguments
	word.splits
}

arguments_fit(rule, command) if {
	some word in command.arguments
	not word.dynamic
	word.text in rule.arguments
}

prefixes_fit(rule, _) if not rule.argument_prefixes

prefixes_fit(rule, command) if {
	some word in command.arguments
	some prefix in rule.argument_prefixes
	startswith(word.text, prefix)
}

options_fit(rule, _) if not rule.options

options_fit(rule, command) if {
	some at, word in command.arguments
	not behind_end(command, at)
	may_be_option(rule, word)
}

# Behind a bare -- there are no options.
behind_end(command, at) if {
	some before, word in command.arguments
	before < at
	word.text == "--"
	not word.dynamic
}

may_be_option(rule, word) if {
	rule.effect != "deny"
	word.splits
}

may_be_option(_, word) if {
	count(word.text) > 1
	startswith(word.text, "-")
	word.dynamic
}

may_be_option(rule, word) if {
	count(word.text) > 1
	startswith(word.text, "-")
	some option in rule.options
	is_option(word.text, option)
}

# A long name fits every abbreviation that the program would take, one letter fits inside a cluster (-rf).
is_option(text, option) if {
	startswith(text, "--")
	count(option) > 1
	name := option_name(text)
	name != ""
	startswith(option, name)
}

is_option(text, option) if {
	not startswith(text, "--")
	count(option) == 1
	contains(option_name(text), option)
}

is_option(text, option) if {
	not startswith(text, "--")
	count(option) > 1
	option_name(text) == option
}

option_name(text) := split(trim_left(text, "-"), "=")[0]

services_fit(rule, _) if not rule.services

services_fit(rule, command) if {
	rule.services
	rule.effect != "deny"
	some word in command.operands
	word.dynamic
}

services_fit(rule, command) if {
	some word in command.operands
	not word.dynamic
	some pattern in rule.services
	name_fits(pattern, service(word.text))
}

sql_fits(rule, _) if not rule.sql

sql_fits(rule, command) if {
	some kind in command.sql
	kind in rule.sql
}

# --- the allow-list ---

part_of_script(command) if {
	command.origin == "script"
	command.path in input.facts.functions
}

part_of_script(command) if {
	command.origin == "script"
	command.path in data.cavra.rules.shell_builtins
}

on_allow_list(command) if {
	some entry in data.cavra.rules.allow
	profile_fits(entry)
	command.program in entry.programs
	shell_fits(entry, command)
	accounts_fit(entry, command)
	is_trusted(command.path)
	reads_fit(entry, command)
	hosts_fit(entry, command)
	writes_fit(entry, command)
	subcommand_fits(entry, command)
	only_services(entry, command)
	only_targets(entry)
}

shell_fits(entry, _) if not entry.step_shell

shell_fits(_, command) if command.origin == "step_shell"

# What counts as reading is found beforehand, and so are subcommands. Such a command may ask only hosts that the step lists.
reads_fit(entry, _) if not entry.reads

reads_fit(_, command) if {
	command.reads
	not command.undeclared_kubeconfig
}

# A kubeconfig can name a program to run. An undeclared one is admitted only where the program may do more than read anyway.
reads_fit(_, command) if {
	command.reads
	some other in data.cavra.rules.allow
	not other.reads
	profile_fits(other)
	command.program in other.programs
}

hosts_fit(entry, _) if {
	not entry.reads
	not entry.subcommands
}

hosts_fit(_, command) if {
	every host in command.hosts {
		host_is_listed(host)
	}
}

# Files are known only of commands that touch no others.
writes_fit(entry, _) if not entry.writes

writes_fit(entry, command) if {
	count(command.writes) > 0
	every file in command.writes {
		file_is_on(entry, file)
	}
}

file_is_on(entry, file) if {
	some pattern in entry.writes
	name_fits(pattern, file)
}

host_is_listed(host) if {
	some target in input.network
	lower(target) == lower(host)
}

# A bare name is found by the worker's fixed path; a path must lie directly in a trusted folder.
is_trusted(path) if not contains(path, "/")

is_trusted(path) if {
	folder := regex.replace(path, "/[^/]*$", "")
	some pattern in data.cavra.rules.trusted_folders
	folder_fits(pattern, folder)
}

folder_fits(pattern, folder) if pattern == folder

folder_fits(pattern, folder) if {
	wanted := split(pattern, "/")
	found := split(folder, "/")
	count(wanted) == count(found)
	every at, part in wanted {
		part_fits(part, found[at])
	}
}

part_fits(wanted, found) if wanted == found

part_fits("*", found) if not found in {"", ".", ".."}

subcommand_fits(entry, _) if not entry.subcommands

subcommand_fits(entry, command) if {
	some word in command.subcommand
	not word.dynamic
	word.text in entry.subcommands
}

only_services(entry, _) if not entry.services

only_services(entry, command) if {
	count(command.operands) > 0
	every word in command.operands {
		word.dynamic == false
		service_is_on(entry, word)
	}
}

service_is_on(entry, word) if {
	some pattern in entry.services
	name_fits(pattern, service(word.text))
}

only_targets(entry) if not entry.targets

only_targets(entry) if {
	count(input.targets) > 0
	every target in input.targets {
		target_is_on(entry, target)
	}
}

target_is_on(entry, target) if {
	some pattern in entry.targets
	name_fits(pattern, target)
}

# --- words ---

service(unit) := trim_suffix(unit, ".service")

# A name, or its beginning and a star.
name_fits(pattern, name) if pattern == name

name_fits(pattern, name) if {
	endswith(pattern, "*")
	startswith(name, trim_suffix(pattern, "*"))
}
