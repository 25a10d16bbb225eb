using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>Converts an Ansible playbook to a runbook draft that contains the tasks of all plays in order.</summary>
internal static class AnsiblePlaybookImporter
{
    // Play keywords that are imported or that have no meaning outside Ansible.
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name",
        "hosts",
        "vars",
        "vars_prompt",
        "gather_facts",
        "become",
        "become_user",
        "become_method",
        "serial",
        "max_fail_percentage",
        "any_errors_fatal",
        "tasks",
        "pre_tasks",
        "post_tasks",
        "handlers",
        "roles",
        "collections",
        "gather_subset",
        "gather_timeout",
        "connection",
        "tags",
        "ignore_errors",
    };

    // Play keywords that can be dropped without changing which tasks run, on which hosts or in what order.
    private static readonly HashSet<string> IgnorableFields = new(StringComparer.Ordinal)
    {
        "vars_files", "remote_user", "port", "no_log", "throttle", "timeout", "debugger", "diff", "force_handlers", "fact_path",
    };

    /// <summary>Returns whether a YAML document is a list of plays.</summary>
    internal static bool IsPlaybook(RawNode? root) =>
        root is RawList { Items: [RawMap first, ..] }
        && (first["hosts"] is not null || first.Fields.Any(f => AnsibleModuleTranslator.GetShortName(f.Name) == "import_playbook"));

    internal static RunbookDraft Import(RawList plays, string file)
    {
        var title = plays.Items.OfType<RawMap>().Select(p => p.GetText("name")).FirstOrDefault(n => n is not null);
        var draft = new RunbookDraft(
            $"Imported from the Ansible playbook {Path.GetFileName(file)}.", Path.GetFileName(file), title ?? Path.GetFileNameWithoutExtension(file));
        draft.IsConvertedPlaybook = true;
        var variables = new AnsibleVariableResolver(draft);
        foreach (var node in plays.Items)
        {
            if (node is RawMap play && play["hosts"] is not null)
                ImportPlay(play, variables, draft);
            else
                draft.AddPlaceholderStep(
                    node.Line,
                    "Another playbook",
                    "a play without hosts, such as import_playbook",
                    "import that playbook separately and copy its steps here"
                );
        }

        if (draft.Steps.Count == 0) draft.AddPlaceholderStep(plays.Line, "Add steps", "the playbook has no tasks", "add the steps manually");
        return draft;
    }

    private static void ImportPlay(RawMap play, AnsibleVariableResolver variables, RunbookDraft draft)
    {
        // Older playbooks declare `vars` as a list of single-variable mappings.
        IEnumerable<RawMap> declared = play["vars"] is RawMap values ? [values] : (play["vars"] as RawList)?.Items.OfType<RawMap>() ?? [];
        foreach (var variableMap in declared)
            variables.DeclareVariables(variableMap);
        foreach (var prompt in (play["vars_prompt"] as RawList)?.Items.OfType<RawMap>() ?? [])
            variables.DeclarePrompt(prompt);
        var pattern = play["hosts"] is RawList list
            ? string.Join(',', list.Items.OfType<RawScalar>().Select(h => h.Text))
            : play.GetText("hosts") ?? "";
        var hosts = AnsibleHostPatternConverter.ImportHostPattern(play.GetText("connection") == "local"
            ? "localhost"
            : pattern, play["hosts"]!.Line, variables, draft);
        var isFatal = play.IsFieldTruthy("any_errors_fatal");
        var rollout = play["serial"] is not null && isFatal ? ReadRollout(play, draft) : WithContinueOnFailure(hosts, ReadRollout(play, draft));
        var scope = new PlayScope(hosts, rollout, null).CreateChildScope(play);
        var tasks = new AnsibleTaskImporter(variables, draft);
        var firstStepIndex = draft.Steps.Count;
        tasks.ImportTasks(play["pre_tasks"], scope);
        foreach (var role in (play["roles"] as RawList)?.Items ?? [])
        {
            var name = role is RawMap map ? map.GetText("role") ?? map.GetText("name") : (role as RawScalar)?.Text;
            draft.AddPlaceholderStep(role.Line, $"Role {name}", $"the role {name}",
                "import the role's tasks and copy the steps here, or run the playbook unchanged with connector: ansible");
        }

        tasks.ImportTasks(play["tasks"], scope);
        tasks.ImportTasks(play["post_tasks"], scope);
        if (play["serial"] is null && !isFatal && draft.Steps.Skip(firstStepIndex).Count(s => s is { ToDo: null, CanTargetMultipleHosts: true }) > 1)
        {
            draft.ReportMissing(play.Line, "Ansible's failure handling, which continues on the remaining hosts after a task fails on one host",
                "Cavra pauses after a step fails on any host, lists the failed hosts and lets you decide how to continue");
        }

        if (play["serial"] is { } serial && draft.Steps.Count - firstStepIndex > 1
            && draft.Steps.Skip(firstStepIndex).Any(s => s.CanTargetMultipleHosts) && !draft.TryGroupSteps(firstStepIndex))
        {
            draft.AddOpenPoint(serial.Line, "the 'serial' setting, which runs all tasks on one batch of hosts at a time",
                "each step runs on all hosts before the next step starts; combine tasks that must run host by host into one script");
        }

        foreach (var handler in (play["handlers"] as RawList)?.Items ?? [])
        {
            var name = (handler as RawMap)?.GetText("name") ?? "Handler";
            draft.AddPlaceholderStep(handler.Line, name, $"the handler '{name}'", "add the handler's command as a step where it is needed");
        }

        ReportUnsupportedPlayFields(play, draft);
    }

    private static void ReportUnsupportedPlayFields(RawMap play, RunbookDraft draft)
    {
        foreach (var field in play.Fields.Where(
            f => !KnownFields.Contains(f.Name) && f is not { Name: "strategy", Value: RawScalar { Text: "linear" } }))
        {
            var label = field.Value is RawScalar { Text.Length: > 0 and < 60 } text ? $"{field.Name}: {text.Text}" : field.Name;
            if (IgnorableFields.Contains(field.Name)) draft.ReportMissing(field.Line, field.Name, GetWorkaround(field.Name));
            else draft.AddOpenPoint(field.Line, label, GetWorkaround(field.Name));
        }
    }

    private static string GetWorkaround(string field) => field switch
    {
        "vars_files" => "declare an input for each variable that the steps need",
        "remote_user" => "use 'cavra host add --user' to set the SSH user in the inventory",
        "environment" => "prefix the commands with the environment variables",
        "strategy" or "order" => "each step runs on all hosts, in name order, before the next step starts",
        "check_mode" => "use read-only commands instead",
        _ => "runbooks have no equivalent setting; reproduce its effect in the steps",
    };

    /// <summary>Returns a rollout that continues after a host fails, as Ansible does, unless the play sets a failure threshold.</summary>
    internal static DraftRollout? WithContinueOnFailure(string? hosts, DraftRollout? rollout) =>
        DraftStep.CanMatchMultipleHosts(hosts) && rollout?.StopAfter is null
            ? (rollout ?? new DraftRollout()) with { StopAfter = "100%" }
            : rollout;

    private static DraftRollout? ReadRollout(RawMap play, RunbookDraft draft)
    {
        // A two-item `serial` list gives the size of the canary batch and the size of the remaining batches.
        var (canary, atOnce) = play["serial"] switch
        {
            RawScalar size => (null, size.Text),
            RawList { Items: [RawScalar size] } => (null, size.Text),
            RawList { Items: [RawScalar first, RawScalar rest] } when int.TryParse(first.Text, out var hostCount) && hostCount > 0 => (
                first.Text,
                rest.Text
            ),
            _ => ((string?)null, (string?)null),
        };
        if (play["serial"] is { } serial && !IsCountOrPercentage(atOnce))
        {
            draft.ReportMissing(serial.Line, "serial", "set 'rollout: {at_once: N}', where N is a number or a percentage");
            (canary, atOnce) = (null, null);
        }

        var stopAfter = play.GetText("max_fail_percentage")?.TrimEnd('%');
        if (stopAfter is not null && !IsCountOrPercentage(stopAfter = stopAfter == "0" ? "1" : stopAfter + "%"))
        {
            draft.ReportMissing(play["max_fail_percentage"]!.Line, "max_fail_percentage", "set rollout: {stop_after: N%}");
            stopAfter = null;
        }

        var rollout = new DraftRollout(atOnce, stopAfter, canary);
        return rollout == new DraftRollout() ? null : rollout;
    }

    private static bool IsCountOrPercentage(string? text) => text is not null && HostCountOrPercent.TryParse(text, out _);
}
