using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Ansible;

/// <summary>
/// The settings that tasks inherit from their play or block: hosts, rollout, become user, tags and whether errors are ignored.
/// </summary>
internal sealed record PlayScope(string? Hosts, DraftRollout? Rollout, string? Account)
{
    internal IReadOnlyList<string> Tags { get; init; } = [];

    internal bool IgnoresErrors { get; init; }

    /// <summary>Returns the scope for the contents of a play, block or task, with its own settings applied.</summary>
    internal PlayScope Within(RawMap map) => this with
    {
        Account = AnsibleTasks.AccountOf(map, Account),
        Tags = [.. Tags, .. AnsibleTags.Of(map)],
        IgnoresErrors = map["ignore_errors"] is RawScalar ignores ? ignores.IsYes : IgnoresErrors,
    };
}

/// <summary>Converts Ansible tasks to draft steps, in order.</summary>
internal sealed class AnsibleTasks(AnsibleVariables variables, RunbookDraft draft)
{
    private const int MaxDepth = 20;

    // Keywords that control whether, where or how often a task runs, each with its workaround. Dropping one would change the task's
    // behavior.
    private static readonly Dictionary<string, string> Deciding = new(StringComparer.Ordinal)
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

    private static readonly HashSet<string> Harmless = new(StringComparer.Ordinal)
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

    internal void Read(RawNode? tasks, PlayScope scope, int depth = 0)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, tasks!.Line, $"blocks are nested deeper than {MaxDepth} levels");
        foreach (var node in (tasks as RawList)?.Items ?? [])
        {
            if (node is not RawMap task)
                draft.MissStep(node.Line, "Task", "a task that is not a mapping", "add the command manually");
            else if (task["block"] is { } block && Obstacle(task) is null)
                Read(block, scope.Within(task), depth + 1);
            else
                Add(task, scope.Within(task));
        }
    }

    /// <summary>Returns the user that <c>become</c> switches to, or null if <c>become</c> is not enabled.</summary>
    internal static string? AccountOf(RawMap map, string? outer) => map["become"] is RawScalar { IsYes: false } ? null
        : map.IsYes("become") || (outer is not null && map["become_user"] is not null) ? map.Text("become_user") ?? outer ?? "root" : outer;

    private static (RawField Field, string Instead)? Obstacle(RawMap task)
    {
        foreach (var field in task.Fields)
        {
            if (field is { Name: "failed_when", Value: RawScalar { IsNo: true } } or { Name: "when", Value: RawScalar { IsYes: true } }
                or { Name: "connection", Value: RawScalar { Text: "ssh" or "smart" or "paramiko" } })
                continue;
            if (Deciding.TryGetValue(field.Name, out var instead))
                return (field, instead);
            if (field is { Name: "become", Value: RawScalar { IsYes: false, IsNo: false, Text.Length: > 0 } })
                return (field, "add the command, and set 'become' if it must run as another user");
            if (field.Name is "loop" || field.Name.StartsWith("with_", StringComparison.Ordinal))
                return (field, "add a step for each value, or move the loop into a script");
        }

        return null;
    }

    private void Add(RawMap task, PlayScope scope)
    {
        var module = task.Fields.FirstOrDefault(f => !Harmless.Contains(f.Name) && !Deciding.ContainsKey(f.Name) && !IsNamed(f.Name));
        var name = task.Text("name")
            ?? (module is null ? "Task" : $"{AnsibleModules.NameOf(module.Name)} {(module.Value as RawScalar)?.Text}".Trim());
        if (task.Text("register") is { } register)
            variables.Register(register);
        var before = draft.Steps.Count;
        var obstacle = Obstacle(task);
        if (obstacle is var (field, instead))
            draft.MissStep(task.Line, name, $"the task '{name}': {field.Name}", instead);
        else if (module is null)
            draft.MissStep(task.Line, name, $"the task '{name}', which does not specify a module", "add the command manually");
        else
            Add(name, module, task["args"], task, scope);
        var step = draft.Steps[before];
        AnsibleTags.Apply(scope.Tags, task, step, draft);
        if (obstacle is not null) return;
        foreach (var part in task.Fields.Where(f => f != module && IsNamed(f.Name) && (f.Name != "tags" || step.When is null)))
            draft.Miss(part.Line, $"{part.Name} of the task '{name}'", Named(part.Name));
    }

    /// <summary>Adds a step for one module call, or a placeholder step if the call cannot be translated.</summary>
    internal void Add(string name, RawField module, RawNode? arguments, RawMap task, PlayScope scope)
    {
        variables.Line = module.Line;
        var step = new DraftStep(task.Line, name)
        {
            Hosts = scope.Hosts,
            Become = scope.Account,
            Rollout = scope.Rollout,
            ContinuesOnFailure = scope.IgnoresErrors || task["failed_when"] is not null,
            IsIdempotent = task["changed_when"] is RawScalar { IsNo: true },
        };
        variables.IsForShell = AnsibleModules.NameOf(module.Name) is "command" or "shell" or "raw";
        var script = AnsibleModules.Script(module.Name, module.Value, arguments, out var problem);
        var account = scope.Account;
        if (account?.Contains("{{", StringComparison.Ordinal) == true)
            problem = new($"become_user: {account}", "add the command and set 'become' to the username");
        else if (account is not null && step.Hosts is null)
            problem = new($"become: {account}", "add the command and set 'hosts' on the step, because steps on the worker's machine run unprivileged");
        else if (script is not null)
            problem = StepScript.Write(step, script, AnsibleVariables.References(), variables.Resolve);
        if (problem is null)
            draft.Steps.Add(step);
        else
            draft.MissStep(task.Line, name, $"the task '{name}': {problem.What}", problem.Instead);
    }

    private static bool IsNamed(string name) =>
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

    private static string Named(string name) => name switch
    {
        "notify" => "add the handler's command as a step after this one",
        "tags" => "runs include every step; to skip steps, add a 'when' condition based on an input",
        "no_log" => "step output is always saved, with credential values redacted; pass secrets as credentials",
        "remote_user" => "use 'cavra host add --user' to set the SSH user in the inventory",
        "timeout" => "set 'timeout' on the step and include a unit, such as 30s",
        _ => "steps have no equivalent field",
    };
}
