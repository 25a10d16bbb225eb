using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// The settings that tasks inherit from their play or block: hosts, rollout, become user, tags and whether errors are ignored.
/// </summary>
internal sealed record PlayScope(string? Hosts, DraftRollout? Rollout, string? BecomeUser)
{
    internal IReadOnlyList<string> Tags { get; init; } = [];

    internal bool IgnoresErrors { get; init; }

    /// <summary>Returns the scope for the contents of a play, block or task, with its own settings applied.</summary>
    internal PlayScope CreateChildScope(RawMap map) => this with
    {
        BecomeUser = AnsibleTaskImporter.GetBecomeUser(map, BecomeUser),
        Tags = [.. Tags, .. AnsibleTagTranslator.ReadTags(map)],
        IgnoresErrors = map["ignore_errors"] is RawScalar ignoreErrors ? ignoreErrors.IsTruthy : IgnoresErrors,
    };
}

/// <summary>Converts Ansible tasks to draft steps, in order.</summary>
internal sealed class AnsibleTaskImporter(AnsibleVariableResolver variables, RunbookDraft draft)
{
    private const int MaxDepth = 20;

    // Keywords that control whether, where or how often a task runs, each with its workaround. Dropping one would change the task's
    // behavior.
    private static readonly Dictionary<string, string> BlockingFields = new(StringComparer.Ordinal)
    {
        ["when"] = "add the command with a 'when' condition based on inputs or an earlier step's outputs",
        ["until"] = "add the command with retry: {max_attempts: N}",
        ["delegate_to"] = "add the command and set 'hosts' on the step",
        ["local_action"] = "add the command as a step with 'connector: command'",
        ["run_once"] = "add the command and set 'hosts' to a single host",
        ["environment"] = "add the command, prefixed with the environment variables",
        ["failed_when"] = "add the command and set 'exit_code' or 'stdout_matches' under 'expect'",
        ["vars"] = "add the command as a step, and replace its variables with their values",
        ["module_defaults"] = "add the command as a step, and replace its variables with their values",
        ["check_mode"] = "add a read-only command instead",
        ["async"] = "add the command and set a timeout",
        ["connection"] = "add the command and set 'connector' and 'hosts' on the step",
        ["rescue"] = "add a rollback to the steps",
        ["always"] = "add these steps under 'postchecks' in the runbook",
    };

    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name",
        "args",
        "register",
        "changed_when",
        "ignore_errors",
        "become",
        "become_user",
        "become_method",
        "gather_facts",
        "retries",
        "delay",
        "poll",
        "any_errors_fatal",
        "block",
    };

    internal void ImportTasks(RawNode? tasks, PlayScope scope, int depth = 0)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, tasks!.Line, $"blocks are nested deeper than {MaxDepth} levels");
        foreach (var node in (tasks as RawList)?.Items ?? [])
        {
            if (node is not RawMap task)
                draft.AddPlaceholderStep(node.Line, "Task", "a task that is not a mapping", "add the command manually");
            else if (task["block"] is { } block && FindBlockingField(task) is null)
                ImportTasks(block, scope.CreateChildScope(task), depth + 1);
            else
                ImportTask(task, scope.CreateChildScope(task));
        }
    }

    /// <summary>Returns the user that <c>become</c> switches to, or null if <c>become</c> is not enabled.</summary>
    internal static string? GetBecomeUser(RawMap map, string? inheritedUser) => map["become"] is RawScalar { IsTruthy: false } ? null
        : map.IsFieldTruthy("become") || (inheritedUser is not null && map["become_user"] is not null)
            ? map.GetText("become_user") ?? inheritedUser ?? "root"
            : inheritedUser;

    private static (RawField Field, string Instead)? FindBlockingField(RawMap task)
    {
        foreach (var field in task.Fields)
        {
            if (field is { Name: "failed_when", Value: RawScalar { IsFalsy: true } } or { Name: "when", Value: RawScalar { IsTruthy: true } }
                or { Name: "connection", Value: RawScalar { Text: "ssh" or "smart" or "paramiko" } })
                continue;
            if (BlockingFields.TryGetValue(field.Name, out var workaround))
                return (field, workaround);
            if (field is { Name: "become", Value: RawScalar { IsTruthy: false, IsFalsy: false, Text.Length: > 0 } })
                return (field, "add the command, and set 'become' if it must run as another user");
            if (field.Name is "loop" || field.Name.StartsWith("with_", StringComparison.Ordinal))
                return (field, "add a step for each value, or move the loop into a script");
        }

        return null;
    }

    private void ImportTask(RawMap task, PlayScope scope)
    {
        var module = task.Fields.FirstOrDefault(f => !KnownFields.Contains(f.Name) && !BlockingFields.ContainsKey(f.Name) && !IsDroppedField(f.Name));
        var name = task.GetText("name")
            ?? (module is null ? "Task" : $"{AnsibleModuleTranslator.GetShortName(module.Name)} {(module.Value as RawScalar)?.Text}".Trim());
        if (task.GetText("register") is { } register)
            variables.RegisterTaskResult(register);
        var stepIndex = draft.Steps.Count;
        var blockingField = FindBlockingField(task);
        if (blockingField is var (field, workaround))
            draft.AddPlaceholderStep(task.Line, name, $"the task '{name}': {field.Name}", workaround);
        else if (module is null)
            draft.AddPlaceholderStep(task.Line, name, $"the task '{name}', which does not specify a module", "add the command manually");
        else
            AddModuleStep(name, module, task["args"], task, scope);
        var step = draft.Steps[stepIndex];
        AnsibleTagTranslator.ApplyTagCondition(scope.Tags, task, step, draft);
        if (blockingField is not null) return;
        foreach (var droppedField in task.Fields.Where(f => f != module && IsDroppedField(f.Name) && (f.Name != "tags" || step.When is null)))
            draft.ReportMissing(droppedField.Line, $"{droppedField.Name} of the task '{name}'", GetWorkaround(droppedField.Name));
    }

    /// <summary>Adds a step for one module call, or a placeholder step if the call cannot be translated.</summary>
    internal void AddModuleStep(string name, RawField module, RawNode? arguments, RawMap task, PlayScope scope)
    {
        variables.CurrentLine = module.Line;
        var step = new DraftStep(task.Line, name)
        {
            Hosts = scope.Hosts,
            BecomeUser = scope.BecomeUser,
            Rollout = scope.Rollout,
            ContinuesOnFailure = scope.IgnoresErrors || task["failed_when"] is not null,
            IsIdempotent = task["changed_when"] is RawScalar { IsFalsy: true },
        };
        variables.IsForShell = AnsibleModuleTranslator.GetShortName(module.Name) is "command" or "shell" or "raw";
        var script = AnsibleModuleTranslator.TranslateToScript(module.Name, module.Value, arguments, out var problem);
        var becomeUser = scope.BecomeUser;
        if (becomeUser?.Contains("{{", StringComparison.Ordinal) == true)
            problem = new($"become_user: {becomeUser}", "add the command and set 'become' to the name of the user to run it as");
        else if (becomeUser is not null && step.Hosts is null)
            problem = new(
                $"become: {becomeUser}", "steps on the worker cannot run as another user, so add the command as a step and set 'hosts' on it");
        else if (script is not null)
            problem = StepScriptConverter.SetStepCommand(step, script, AnsibleVariableResolver.JinjaTemplateRegex, variables.ResolveReference);
        if (problem is null)
            draft.Steps.Add(step);
        else
            draft.AddPlaceholderStep(task.Line, name, $"the task '{name}': {problem.Description}", problem.Workaround);
    }

    private static bool IsDroppedField(string name) =>
        name
            is "notify"
                or "tags"
                or "no_log"
                or "listen"
                or "throttle"
                or "diff"
                or "timeout"
                or "debugger"
                or "collections"
                or "remote_user";

    private static string GetWorkaround(string name) => name switch
    {
        "notify" => "add the handler's command as a step after this one",
        "tags" => "tags cannot select which steps run; to skip steps, add a 'when' condition based on an input",
        "no_log" => "step output is always saved, with credential values redacted; pass secrets as credentials",
        "remote_user" => "use 'cavra host add --user' to set the SSH user in the inventory",
        "timeout" => "set 'timeout' on the step and include a unit, such as 30s",
        _ => "steps have no equivalent field",
    };
}
