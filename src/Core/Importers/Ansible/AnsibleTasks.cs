namespace Cavra.Actors.Importers.Ansible;

/// <summary>What the tasks of a play or block have in common: where and as whom they run, their tags, whether a failure stops the next one.</summary>
internal sealed record PlayScope(string? Hosts, DraftRollout? Rollout, string? Account)
{
    internal IReadOnlyList<string> Tags { get; init; } = [];

    internal bool IgnoresErrors { get; init; }

    /// <summary>The same for what stands inside a task or block.</summary>
    internal PlayScope Within(SourceMap map) => this with
    {
        Account = AnsibleTasks.AccountOf(map, Account),
        Tags = [.. Tags, .. AnsibleTags.Of(map)],
        IgnoresErrors = map["ignore_errors"] is SourceText ignores ? ignores.IsYes : IgnoresErrors,
    };
}

/// <summary>Tasks as steps, in order.</summary>
internal sealed class AnsibleTasks(AnsibleVariables variables, RunbookDraft draft)
{
    private const int MaxDepth = 20;

    // These decide whether, where or how often a task runs: without them it would be another one.
    private static readonly Dictionary<string, string> Deciding = new(StringComparer.Ordinal)
    {
        ["when"] = "write when with inputs or with what an earlier step found, and the command",
        ["until"] = "write retry: {max_attempts: N} and the command",
        ["delegate_to"] = "write hosts at the step, and the command",
        ["local_action"] = "write connector: command, and the command",
        ["run_once"] = "write hosts with one name, and the command",
        ["environment"] = "write the variables in front of the command",
        ["failed_when"] = "write expect with exit_code or stdout_matches, and the command",
        ["vars"] = "write the values into the command",
        ["module_defaults"] = "write the values into the command",
        ["check_mode"] = "write the command that only looks",
        ["async"] = "write timeout, and the command",
        ["connection"] = "write connector and hosts at the step, and the command",
        ["rescue"] = "write rollback at the steps",
        ["always"] = "write the steps as postchecks",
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

    internal void Read(SourceNode? tasks, PlayScope scope, int depth = 0)
    {
        if (depth > MaxDepth) throw new ImportException(ImportException.TooLarge, tasks!.Line, $"blocks are nested deeper than {MaxDepth} levels");
        foreach (var node in (tasks as SourceList)?.Items ?? [])
        {
            if (node is not SourceMap task)
                draft.MissStep(node.Line, "Task", "a task that is no mapping", "write the command");
            else if (task["block"] is { } block && Obstacle(task) is null)
                Read(block, scope.Within(task), depth + 1);
            else
                Add(task, scope.Within(task));
        }
    }

    /// <summary>The account that `become` asks for; null without it.</summary>
    internal static string? AccountOf(SourceMap map, string? outer) => map["become"] is SourceText { IsYes: false } ? null
        : map.IsYes("become") || (outer is not null && map["become_user"] is not null) ? map.Text("become_user") ?? outer ?? "root" : outer;

    private static (SourceField Field, string Instead)? Obstacle(SourceMap task)
    {
        foreach (var field in task.Fields)
        {
            if (field is { Name: "failed_when", Value: SourceText { IsNo: true } } or { Name: "when", Value: SourceText { IsYes: true } }
                or { Name: "connection", Value: SourceText { Text: "ssh" or "smart" or "paramiko" } })
                continue;
            if (Deciding.TryGetValue(field.Name, out var instead))
                return (field, instead);
            if (field is { Name: "become", Value: SourceText { IsYes: false, IsNo: false, Text.Length: > 0 } })
                return (field, "write the command, and become with the account where it needs another one");
            if (field.Name is "loop" || field.Name.StartsWith("with_", StringComparison.Ordinal))
                return (field, "write a step for each value, or the loop in a script");
        }

        return null;
    }

    private void Add(SourceMap task, PlayScope scope)
    {
        var module = task.Fields.FirstOrDefault(f => !Harmless.Contains(f.Name) && !Deciding.ContainsKey(f.Name) && !IsNamed(f.Name));
        var name = task.Text("name")
            ?? (module is null ? "Task" : $"{AnsibleModules.NameOf(module.Name)} {(module.Value as SourceText)?.Text}".Trim());
        if (task.Text("register") is { } register)
            variables.Register(register);
        var before = draft.Steps.Count;
        var obstacle = Obstacle(task);
        if (obstacle is var (field, instead))
            draft.MissStep(task.Line, name, $"the task '{name}': {field.Name}", instead);
        else if (module is null)
            draft.MissStep(task.Line, name, $"the task '{name}': it has no module", "write the command");
        else
            Add(name, module, task["args"], task, scope);
        var step = draft.Steps[before];
        AnsibleTags.Apply(scope.Tags, task, step, draft);
        if (obstacle is not null) return;
        foreach (var part in task.Fields.Where(f => f != module && IsNamed(f.Name) && (f.Name != "tags" || step.When is null)))
            draft.Miss(part.Line, $"{part.Name} of the task '{name}'", Named(part.Name));
    }

    /// <summary>Adds one call of a module.</summary>
    internal void Add(string name, SourceField module, SourceNode? arguments, SourceMap task, PlayScope scope)
    {
        variables.Line = module.Line;
        var step = new DraftStep(task.Line, name)
        {
            Hosts = scope.Hosts,
            Become = scope.Account,
            Rollout = scope.Rollout,
            ContinuesOnFailure = scope.IgnoresErrors || task["failed_when"] is not null,
            IsIdempotent = task["changed_when"] is SourceText { IsNo: true },
        };
        variables.IsForShell = AnsibleModules.NameOf(module.Name) is "command" or "shell" or "raw";
        var script = AnsibleModules.Script(module.Name, module.Value, arguments, out var problem);
        var account = scope.Account;
        if (account?.Contains("{{", StringComparison.Ordinal) == true)
            problem = new($"become_user: {account}", "write become with the name of the account, and the command");
        else if (account is not null && step.Hosts is null)
            problem = new($"become: {account}", "write hosts at the step and the command: on the worker's machine steps are ordinary users");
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
        "notify" => "write the handler's command as a step behind this one",
        "tags" => "a run has every step; write when with an input to leave some out",
        "no_log" => "what a step prints is kept, with the values of credentials taken out: give secrets as credentials",
        "remote_user" => "the host's account is in the inventory: cavra host add --user",
        "timeout" => "write timeout with a unit at the step",
        _ => "a step has no such field",
    };
}
