# opa test policies/opa
#
# Tests every case in policies/cases.yaml (generated as data.cavra.cases) in every profile, plus cases that the file does not cover.
package cavra.policy_test

import rego.v1

import data.cavra.policy

verdict(d) := "deny" if not d.allow

verdict(d) := "keys" if {
	d.allow
	d.two_keys
}

verdict(d) := "approval" if {
	d.allow
	not d.two_keys
	d.approval
}

verdict(d) := "allow" if {
	d.allow
	not d.two_keys
	not d.approval
}

question(row, profile) := object.union(row.input, {
	"profile": profile,
	"without_way_back": is_without_way_back(row, profile),
})

is_without_way_back(row, profile) if {
	row.irreversible
	data.cavra.rules.profiles[profile].rollback_mandatory
}

default is_without_way_back(_, _) := false

wrong contains {"command": row.input.command, "profile": profile, "expected": expected, "decision": d} if {
	some row in data.cavra.cases.cases
	some profile, expected in row.verdicts
	d := policy.decision with input as question(row, profile)
	verdict(d) != expected
}

undecided contains {"command": row.input.command, "profile": profile} if {
	some row in data.cavra.cases.cases
	some profile, _ in row.verdicts
	not policy.decision with input as question(row, profile)
}

test_every_case if {
	count(data.cavra.cases.cases) >= 150
	count(wrong) == 0
	count(undecided) == 0
}

test_unknown_profile_is_undefined if {
	not policy.decision with input as {"profile": "prod-loose", "facts": {"commands": [], "opaque": []}}
}

test_without_facts_is_undefined if {
	not policy.decision with input as {"profile": "dev-flex"}
}

test_denied_host_with_brackets if {
	d := policy.decision with input as {"profile": "dev-flex", "network": ["[fd00:ec2::254]:80"], "facts": {"commands": [], "opaque": [], "functions": []}}
	not d.allow
}

test_declared_tool_is_on_the_allow_list if {
	command := {"program": "ceph", "path": "ceph", "origin": "argv", "arguments": [], "reads": true}
	policy.on_allow_list(object.union(command, {"declared_tool": true})) with input as {"profile": "prod-standard"}
	not policy.on_allow_list(command) with input as {"profile": "prod-standard"}
}

team := {"unknown_programs": "one_approval", "unanalyzable_code": "two_approvals", "changes_without_rollback": "one_approval"}

team_verdict(program, opaque, irreversible) := verdict(d) if {
	d := policy.decision with input as {
		"profile": "prod-standard",
		"settings": team,
		"without_way_back": irreversible,
		"facts": {"commands": [{"program": program, "path": program, "origin": "argv", "arguments": []}], "opaque": opaque, "functions": []},
	}
}

test_team_preset if {
	team_verdict("zfs", [], false) == "approval"
	team_verdict("zfs", [], true) == "keys"
	team_verdict("logrotate", [], true) == "approval"
	team_verdict("logrotate", [{"kind": "hidden-script"}], false) == "keys"
	team_verdict("su", [], false) == "deny"
}
