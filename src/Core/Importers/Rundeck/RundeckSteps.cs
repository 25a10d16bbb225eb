using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts the steps of a Rundeck job to draft steps, in order.</summary>
internal static partial class RundeckSteps
{
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "exec",
        "script",
        "description",
        "args",
        "scriptInterpreter",
        "errorhandler",
        "keepgoingOnSuccess",
        "interpreterArgsQuoted",
        "fileExtension",
        "autoSecureInput",
        "passSecureInput",
        "nodeStep",
        "enabled",
    };

    /// <summary>Adds the steps of a job's <c>sequence</c> to the draft.</summary>
    /// <param name="place">Sets a step's hosts and rollout.</param>
    internal static void Read(RawNode? sequence, RundeckOptions options, RunbookDraft draft, Action<DraftStep> place)
    {
        var map = sequence as RawMap;
        var commands = (sequence as RawList ?? map?["commands"] as RawList)?.Items ?? [];
        if (commands.Count == 0) draft.MissStep(sequence?.Line ?? 1, "Add steps", "the job has no steps", "add the steps manually");
        foreach (var command in commands) Add(command, options, draft, place);
        if (map is null) return;
        if (map.IsYes("keepgoing")) KeepGoing(map["keepgoing"]!.Line, draft);
        // Exports repeat the strategy name under `pluginConfig` with no settings, so report only non-empty values.
        foreach (var part in map.Fields.Where(f => f.Name == "pluginConfig" && !RundeckJob.IsEmpty(f.Value)))
            draft.Miss(part.Line, "pluginConfig", "use step outputs to capture values instead of a log filter");
        var strategy = map.Text("strategy") ?? "node-first";
        if (draft.Steps.Count < 2 || strategy is "step-first" or "sequential") return;
        var line = map["strategy"]?.Line ?? map.Line;
        if (strategy != "node-first")
            draft.Open(line, $"strategy: {strategy}", "steps run sequentially; add 'when' conditions to steps that depend on earlier results");
        else if (draft.Steps.Exists(s => s.HasSeveralHosts) && !draft.Group(0))
            draft.Open(line, $"strategy: {strategy}",
                "each step runs on all hosts before the next step starts; combine steps that must run host by host into one script");
    }

    private static void KeepGoing(int line, RunbookDraft draft)
    {
        draft.Steps.ForEach(s => s.ContinuesOnFailure = true);
        foreach (var used in draft.Steps.Select(s => s.Use).OfType<string>().Distinct())
            draft.Miss(line, $"keepgoing for {used}", "set 'on_failure: continue' on the steps of that runbook");
    }

    private static void Add(RawNode node, RundeckOptions options, RunbookDraft draft, Action<DraftStep> place)
    {
        var command = node as RawMap ?? new RawMap(node.Line, []);
        if ((command["enabled"] ?? (command["jobref"] as RawMap)?["enabled"]) is RawScalar { IsYes: false, Text.Length: > 0 })
        {
            draft.Miss(command.Line, $"the step '{command.Text("description") ?? NameOf(command, Script(command, out _))}', which is disabled",
                "omit the step, or add it with a 'when' condition");
            return;
        }

        if (command["jobref"] is RawMap { } other && other.Text("name") is { } title)
        {
            draft.Steps.Add(RundeckJobReference.Read(other, command.Text("description") ?? title, options, draft));
            if (command["errorhandler"] is { } late)
                draft.Open(late.Line, "the error handler", "add the error handler as the rollback of a step in the referenced runbook");
            return;
        }

        var script = Script(command, out var problem);
        var name = command.Text("description") ?? NameOf(command, script);
        var step = new DraftStep(command.Line, name);
        if (script is not null && command["errorhandler"] is RawMap handler) script = WithHandler(script, handler, draft);
        // Rundeck runs a script without a shebang in the user's login shell, which is almost always bash.
        if (script is not null && !script.StartsWith("#!", StringComparison.Ordinal) && BashSyntax.IsIn(script)) script = "#!/bin/bash\n" + script;
        if (script is not null) problem = StepScript.Write(step, script, RundeckOptions.References(), options.Resolve);
        if (problem is not null)
        {
            draft.MissStep(command.Line, name, $"the step '{name}': {problem.What}", problem.Instead);
            return;
        }

        foreach (var part in command.Fields.Where(f => !Known.Contains(f.Name)))
            draft.Miss(part.Line, $"{part.Name} of the step '{name}'", "steps have no equivalent field");
        Switches(command, name, draft);
        place(step);
        draft.Steps.Add(step);
    }

    private static void Switches(RawMap command, string name, RunbookDraft draft)
    {
        (string Field, string Instead)[] switches =
        [
            (
                "interpreterArgsQuoted",
                "the script and its arguments are passed to the interpreter separately; to combine them, write the command as a list"
            ),
            ("autoSecureInput", "secrets are passed in the credential's environment variable, not on standard input"),
            ("passSecureInput", "secrets are passed in the credential's environment variable, not on standard input"),
        ];
        foreach (var (field, instead) in switches.Where(s => command.IsYes(s.Field)))
            draft.Miss(command[field]!.Line, $"{field} of the step '{name}'", instead);
        if (command.Text("fileExtension") is { Length: > 0 })
            draft.Miss(
                command["fileExtension"]!.Line,
                $"fileExtension of the step '{name}'",
                "scripts have no file name; specify the interpreter on the first line"
            );
    }

    private static string NameOf(RawMap command, string? script)
    {
        if (command["jobref"] is RawMap job) return $"Job {job.Text("uuid")}";
        var lines = (script ?? command.Text("type") ?? "Step").Split('\n').Select(l => l.Trim());
        var line = lines.FirstOrDefault(l => l.Length > 0 && l[0] != '#' && !l.StartsWith("set -", StringComparison.Ordinal)) ?? "Script";
        return line.Length > 60 ? line[..57] + "..." : line;
    }

    /// <summary>
    /// Returns the step as a single script. Returns null and sets <paramref name="problem"/> if the step cannot be converted.
    /// </summary>
    private static string? Script(RawMap command, out UnknownReference? problem)
    {
        problem = null;
        if (command.Text("exec") is { } exec) return exec;
        if (command.Text("script") is { } script)
        {
            script = script.ReplaceLineEndings("\n").TrimStart();
            if (command["scriptInterpreter"] is { } interpreter && (interpreter as RawScalar)?.Text is not "")
            {
                var program = interpreter is RawMap map ? map.Text("value") : (interpreter as RawScalar)?.Text;
                if (Interpreter().Match(program?.Trim() ?? "") is not { Success: true } match)
                {
                    problem = new($"the interpreter {program}", "include the interpreter in the command, such as [python3, -c, ...]");
                    return null;
                }

                var path = match.Groups["path"].Value;
                script = $"#!{(path.StartsWith('/') ? path : "/usr/bin/env " + path)}\n{script}";
            }

            return command.Text("args") is { } args ? WithArguments(script, args, out problem) : script;
        }

        problem = command switch
        {
            _ when command["jobref"] is RawMap job => new(
                $"the step calls the Rundeck job {job.Text("uuid")}",
                "import that job too, and set 'use' to its runbook ID"
            ),
            _ when command.Text("scriptfile") is { } file => new($"the file {file} on the Rundeck server", "copy the script into the step's command"),
            _ when command.Text("scripturl") is not null => new("a script downloaded from a URL", "copy the script into the step's command"),
            _ when command.Text("type") is { } type => new($"the plugin {type}", "replace it with an equivalent command"),
            _ => new("no command is specified", "add the command manually"),
        };
        return null;
    }

    private static string? WithArguments(string script, string args, out UnknownReference? problem)
    {
        var isOther = script.StartsWith("#!", StringComparison.Ordinal) && !ShellLine().IsMatch(script);
        problem = isOther ? new("arguments to a non-shell script", "put the values directly in the script") : null;
        if (isOther) return null;
        var line = script.StartsWith("#!", StringComparison.Ordinal) ? script.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;
        return script.Insert(line, $"set -- {args}\n");
    }

    /// <summary>Appends an error handler that runs in the same shell after the command fails.</summary>
    private static string WithHandler(string script, RawMap handler, RunbookDraft draft)
    {
        var isScript = handler.Text("exec") is null && handler.Text("script") is null;
        var second = handler.Text("exec") ?? handler.Text("script") ?? "";
        // `set -e` has no effect on the left side of `||`, and a shebang must remain the first line.
        if (
            isScript
            || script.StartsWith("#!", StringComparison.Ordinal)
            || second.StartsWith("#!", StringComparison.Ordinal)
            || SetE().IsMatch(script)
        )
        {
            draft.Open(handler.Line, "the error handler", "add the error handler as the step's rollback, or append it to the command with ||");
            return script;
        }

        var end = handler.IsYes("keepgoingOnSuccess") ? "" : "  exit 1\n";
        return $"(\n{Indented(script)}) || {{\n{Indented(second)}{end}}}\n";
    }

    // Do not indent multi-line scripts: that would change here-documents and quoted strings.
    private static string Indented(string script) => script.Contains('\n', StringComparison.Ordinal) ? script.TrimEnd() + "\n" : $"  {script}\n";

    [GeneratedRegex(
        @"\A(?<path>(/[\w./-]*/)?(sh|bash|dash|ksh|zsh|python[0-9.]*|perl|ruby|node|php))(\s+\$\{scriptfile\})?\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 30_000
    )]
    private static partial Regex Interpreter();

    [GeneratedRegex(@"\A#![^\n]*\b(ba|da|k|z|a)?sh\b", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex ShellLine();

    [GeneratedRegex(@"^\s*set\s+-[a-z]*e", RegexOptions.ExplicitCapture | RegexOptions.Multiline, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex SetE();
}
