# The Cavra policy in Rego v1, for deployments that use Open Policy Agent (CAVRA_OPA__URL).
#
# It returns the same decisions as the built-in evaluator and uses the same data (data.cavra.rules, generated from policies/data.yaml).
# It does not parse commands: input.facts lists every program that the step can start, including those in wrappers and scripts.
# Only the built-in evaluator normalizes paths and other spellings, and finds commands among the arguments of unknown programs.
# For the input and result formats, see docs/reference/policy.md.
package cavra.policy

import rego.v1

profile := data.cavra.rules.profiles[input.profile]

# For an unknown profile or a missing field, the result is undefined, and Cavra denies the step.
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

# --- denials and required approvals ---

denied contains hit if some hit in hits("deny")

denied contains {"id": "scope.allow-list", "reason": sprintf("%s is not on the allow-list of %s.", [command.path, input.profile])} if {
	not has_setting("unknown_programs", "one_approval")
	some command in unlisted
}

unlisted contains command if {
	profile.allow_list_only
	some command in input.facts.commands
	command.program != "(write)"
	not part_of_script(command)
	not on_allow_list(command)
}

denied contains {"id": "network.denied-host", "reason": sprintf("Steps are not allowed to connect to %s.", [target])} if {
	some target in input.network
	host := trim(regex.replace(target, ":[^:]*$", ""), "[]")
	some name in data.cavra.rules.denied_hosts
	lower(name) == lower(host)
}

denied contains {"id": "network.denied-host", "reason": sprintf("Steps are not allowed to connect to %s.", [host])} if {
	some command in input.facts.commands
	some host in command.destinations
	some name in data.cavra.rules.denied_hosts
	lower(name) == host
}

denied contains {"id": "network.none", "reason": "prod-critical gives no step on the worker the network."} if {
	input.profile == "prod-critical"
	count(input.network) > 0
}

two_keys contains hit if some hit in hits("two_keys")

two_keys contains {"id": "two-key.high-blast", "reason": "A step with a high blast radius needs two approvals."} if input.blast_radius == "high"

two_keys contains {"id": "two-key.declared-destructive", "reason": "A destructive step needs two approvals."} if input.destructive

two_keys contains {"id": "two-key.irreversible", "reason": "An irreversible step needs two approvals in a profile that requires rollbacks."} if {
	input.without_way_back
	not is_reason_enough
}

approvals contains hit if some hit in hits("approval")

hits(effect) := {{"id": rule.id, "reason": rule.reason} |
	some shipped in data.cavra.rules.rules
	rule := adapted(shipped)
	rule.effect == effect
	rule_fits(rule)
}

# --- presets ---
# input.settings holds the settings of the tenant's preset for this profile. To decide strictly for every tenant, make has_setting false.
# The built-in evaluator adds the approvals for sensitive reads and for code that is passed to an interpreter.

has_setting(name, value) if input.settings[name] == value

adapted(rule) := object.union(rule, {"id": "opaque.two-approvals", "effect": "two_keys", "reason": "Code that cannot be analyzed needs two approvals."}) if {
	rule.id == "opaque.allow-list"
	has_setting("unanalyzable_code", "two_approvals")
} else := rule

unknown contains command if {
	some command in unlisted
	not command.enforced_read
}

approvals contains {"id": "scope.unknown-program", "reason": sprintf("%s is not on the allow-list of %s.", [command.path, input.profile])} if {
	has_setting("unknown_programs", "one_approval")
	some command in unknown
}

approvals contains {"id": "approval.irreversible", "reason": "The step cannot be rolled back."} if {
	input.without_way_back
	is_reason_enough
}

is_reason_enough if {
	has_setting("changes_without_rollback", "one_approval")
	count(unknown) == 0
}

is_reason_enough if {
	has_setting("changes_without_rollback", "one_approval")
	has_setting("unknown_changes", "one_approval")
}

# --- rules: a rule matches if all of its conditions match ---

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
	not is_harmless(rule, command)
}

# Two approvals guard against destructive changes, which the worker's Kubernetes proxy prevents in a read-only step.
is_harmless(rule, command) if {
	rule.effect == "two_keys"
	command.enforced_read
}

is_harmless(rule, command) if {
	rule.except_reads
	command.proven_read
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

# Matches the user that a command runs as through sudo or doas. Applies to rules and allow-list entries.
accounts_fit(entry, _) if not entry.accounts

accounts_fit(entry, command) if {
	some pattern in entry.accounts
	name_fits(pattern, command["as"])
}

arguments_fit(rule, _) if not rule.arguments

# A word that is expanded at run time could be any argument. That is enough to require two approvals, but not to deny the step.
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

# Arguments after a bare -- are not options.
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

# A long option also matches its abbreviations. A single letter also matches inside combined options such as -rf.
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
	not is_rolled_back(rule)
}

# A preview of rows commits nothing, so only deny rules apply to its kinds of statement.
is_rolled_back(rule) if {
	input.database.preview
	rule.effect != "deny"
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
	not entry.arguments
	profile_fits(entry)
	names_program(entry, command)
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

# Cavra sets this fact if the active policy allows the command in this profile through its tools section or an entry with arguments.
on_allow_list(command) if command.declared_tool

names_program(entry, command) if command.program in entry.programs

# The entry for all reads leaves out those that only the tools section declares, because that section has its own profiles.
names_program(entry, command) if {
	"*" in entry.programs
	entry.reads
	not command.declared_read
}

shell_fits(entry, _) if not entry.step_shell

shell_fits(_, command) if command.origin == "step_shell"

# Cavra determines subcommands and read-only use before it calls OPA. These commands can connect only to hosts that the step lists.
reads_fit(entry, _) if not entry.reads

reads_fit(_, command) if {
	command.reads
	not command.undeclared_kubeconfig
}

# A kubeconfig can specify a program to run, so an undeclared one is allowed only if the entry is not restricted to reading.
reads_fit(_, command) if {
	command.reads
	some other in data.cavra.rules.allow
	not other.reads
	not other.arguments
	profile_fits(other)
	command.program in other.programs
}

hosts_fit(entry, _) if {
	not entry.reads
	not entry.subcommands
}

# A step on inventory hosts has no network list.
hosts_fit(_, _) if input.on_hosts

# Neither has a command in a pod.
hosts_fit(_, command) if command.in_pod

hosts_fit(_, command) if {
	every host in command.hosts {
		host_is_listed(host)
	}
}

# Written files are reported only for commands whose complete list of files is known.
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

# A bare name is resolved with the worker's fixed PATH. A path must be directly inside a trusted directory.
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

# Matches an exact name, or a prefix followed by *.
name_fits(pattern, name) if pattern == name

name_fits(pattern, name) if {
	endswith(pattern, "*")
	startswith(name, trim_suffix(pattern, "*"))
}
