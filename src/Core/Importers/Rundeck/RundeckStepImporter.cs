using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts the steps of a Rundeck job to draft steps, in order.</summary>
internal static partial class RundeckStepImporter
{
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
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
    /// <param name="assignHosts">Sets a step's hosts and rollout.</param>
    internal static void ImportSteps(RawNode? sequence, RundeckOptionImporter options, RunbookDraft draft, Action<DraftStep> assignHosts)
    {
        var map = sequence as RawMap;
        var commands = (sequence as RawList ?? map?["commands"] as RawList)?.Items ?? [];
        if (commands.Count == 0) draft.AddPlaceholderStep(sequence?.Line ?? 1, "Add steps", "the job has no steps", "add the steps manually");
        foreach (var command in commands) ImportStep(command, options, draft, assignHosts);
        if (map is null) return;
        if (map.IsFieldTruthy("keepgoing")) ApplyContinueOnFailure(map["keepgoing"]!.Line, draft);
        // Exports repeat the strategy name under `pluginConfig` with no settings, so report only non-empty values.
        foreach (var part in map.Fields.Where(f => f.Name == "pluginConfig" && !RundeckJobImporter.IsEmpty(f.Value)))
            draft.ReportMissing(part.Line, "pluginConfig", "use step outputs to capture values instead of a log filter");
        var strategy = map.GetText("strategy") ?? "node-first";
        if (draft.Steps.Count < 2 || strategy is "step-first" or "sequential") return;
        var line = map["strategy"]?.Line ?? map.Line;
        if (strategy != "node-first")
            draft.AddOpenPoint(
                line, $"strategy: {strategy}", "steps run sequentially; add 'when' conditions to steps that depend on earlier results");
        else if (draft.Steps.Exists(s => s.CanTargetMultipleHosts) && !draft.TryGroupSteps(0))
            draft.AddOpenPoint(line, $"strategy: {strategy}",
                "each step runs on all hosts before the next step starts; if several steps must run back to back on each host, combine them into one script");
    }

    private static void ApplyContinueOnFailure(int line, RunbookDraft draft)
    {
        draft.Steps.ForEach(s => s.ContinuesOnFailure = true);
        foreach (var usedRunbookId in draft.Steps.Select(s => s.UsedRunbookId).OfType<string>().Distinct())
            draft.ReportMissing(line, $"keepgoing for {usedRunbookId}", "set 'on_failure: continue' on the steps of that runbook");
    }

    private static void ImportStep(RawNode node, RundeckOptionImporter options, RunbookDraft draft, Action<DraftStep> assignHosts)
    {
        var command = node as RawMap ?? new RawMap(node.Line, []);
        if ((command["enabled"] ?? (command["jobref"] as RawMap)?["enabled"]) is RawScalar { IsTruthy: false, Text.Length: > 0 })
        {
            draft.ReportMissing(command.Line,
                $"the step '{command.GetText("description") ?? DeriveStepName(command, BuildScript(command, out _))}', which is disabled",
                "omit the step, or add it with a 'when' condition");
            return;
        }

        if (command["jobref"] is RawMap { } jobReference && jobReference.GetText("name") is { } title)
        {
            draft.Steps.Add(RundeckJobReferenceImporter.CreateStep(jobReference, command.GetText("description") ?? title, options, draft));
            if (command["errorhandler"] is { } errorHandler)
                draft.AddOpenPoint(
                    errorHandler.Line, "the error handler", "add the error handler as the rollback of a step in the referenced runbook");
            return;
        }

        var script = BuildScript(command, out var problem);
        var name = command.GetText("description") ?? DeriveStepName(command, script);
        var step = new DraftStep(command.Line, name);
        if (script is not null && command["errorhandler"] is RawMap handler) script = AppendErrorHandler(script, handler, draft);
        // Rundeck runs a script without a shebang in the user's login shell, which is almost always bash.
        if (script is not null && !script.StartsWith("#!", StringComparison.Ordinal) && BashSyntaxDetector.RequiresBash(script))
            script = "#!/bin/bash\n" + script;
        if (script is not null)
            problem = StepScriptConverter.SetStepCommand(step, script, RundeckOptionImporter.ReferenceRegex, options.ResolveReference);
        if (problem is not null)
        {
            draft.AddPlaceholderStep(command.Line, name, $"the step '{name}': {problem.Description}", problem.Workaround);
            return;
        }

        foreach (var field in command.Fields.Where(f => !KnownFields.Contains(f.Name)))
            draft.ReportMissing(field.Line, $"{field.Name} of the step '{name}'", "Cavra steps have no equivalent field");
        ReportUnsupportedSettings(command, name, draft);
        assignHosts(step);
        draft.Steps.Add(step);
    }

    private static void ReportUnsupportedSettings(RawMap command, string name, RunbookDraft draft)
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
        foreach (var (field, workaround) in switches.Where(s => command.IsFieldTruthy(s.Field)))
            draft.ReportMissing(command[field]!.Line, $"{field} of the step '{name}'", workaround);
        if (command.GetText("fileExtension") is { Length: > 0 })
            draft.ReportMissing(
                command["fileExtension"]!.Line,
                $"fileExtension of the step '{name}'",
                "scripts have no file extension in Cavra; specify the interpreter in a #! line"
            );
    }

    private static string DeriveStepName(RawMap command, string? script)
    {
        if (command["jobref"] is RawMap job)
            return $"Job {job.GetText("uuid")}";
        var lines = (script ?? command.GetText("type") ?? "Step").Split('\n').Select(l => l.Trim());
        var line = lines.FirstOrDefault(l => l.Length > 0 && l[0] != '#' && !l.StartsWith("set -", StringComparison.Ordinal)) ?? "Script";
        return line.Length > 60 ? line[..57] + "..." : line;
    }

    /// <summary>
    /// Returns the step as a single script. Returns null and sets <paramref name="problem"/> if the step cannot be converted.
    /// </summary>
    private static string? BuildScript(RawMap command, out UnknownReference? problem)
    {
        problem = null;
        var exec = command.GetText("exec");
        if (exec is not null) return exec;
        if (command.GetText("script") is { } script)
        {
            script = script.ReplaceLineEndings("\n").TrimStart();
            if (command["scriptInterpreter"] is { } interpreter && (interpreter as RawScalar)?.Text is not "")
            {
                var program = interpreter is RawMap map ? map.GetText("value") : (interpreter as RawScalar)?.Text;
                if (InterpreterRegex.Match(program?.Trim() ?? "") is not { Success: true } match)
                {
                    problem = new($"the interpreter {program}", "include the interpreter in the command, such as [python3, -c, ...]");
                    return null;
                }

                var path = match.Groups["path"].Value;
                script = $"#!{(path.StartsWith('/') ? path : "/usr/bin/env " + path)}\n{script}";
            }

            return command.GetText("args") is { } args ? InsertScriptArguments(script, args, out problem) : script;
        }

        problem = command switch
        {
            _ when command["jobref"] is RawMap job => new(
                $"the step calls the Rundeck job {job.GetText("uuid")}",
                "import that job too, and set 'use' to its runbook ID"
            ),
            _ when command.GetText("scriptfile") is { } file =>
                new($"the file {file} on the Rundeck server", "copy the script into the step's command"),
            _ when command.GetText("scripturl") is not null => new("a script downloaded from a URL", "copy the script into the step's command"),
            _ when command.GetText("type") is { } type => new($"the plugin {type}", "replace it with an equivalent command"),
            _ => new("no command is specified", "add the command manually"),
        };
        return null;
    }

    private static string? InsertScriptArguments(string script, string args, out UnknownReference? problem)
    {
        var isNonShell = script.StartsWith("#!", StringComparison.Ordinal) && !ShellShebangRegex().IsMatch(script);
        problem = isNonShell ? new("arguments to a non-shell script", "put the values directly in the script") : null;
        if (isNonShell) return null;
        var insertIndex = script.StartsWith("#!", StringComparison.Ordinal) ? script.IndexOf('\n', StringComparison.Ordinal) + 1 : 0;
        return script.Insert(insertIndex, $"set -- {args}\n");
    }

    /// <summary>Appends an error handler that runs in the same shell after the command fails.</summary>
    private static string AppendErrorHandler(string script, RawMap handler, RunbookDraft draft)
    {
        var hasNoCommand = handler.GetText("exec") is null && handler.GetText("script") is null;
        var handlerScript = handler.GetText("exec") ?? handler.GetText("script") ?? "";
        // `set -e` has no effect on the left side of `||`, and a shebang must remain the first line.
        if (
            hasNoCommand
            || script.StartsWith("#!", StringComparison.Ordinal)
            || handlerScript.StartsWith("#!", StringComparison.Ordinal)
            || SetErrexitRegex.IsMatch(script)
        )
        {
            draft.AddOpenPoint(
                handler.Line, "the error handler", "add the error handler as the step's rollback, or append it to the command with ||");
            return script;
        }

        var exitLine = handler.IsFieldTruthy("keepgoingOnSuccess") ? "" : "  exit 1\n";
        return $"(\n{IndentIfSingleLine(script)}) || {{\n{IndentIfSingleLine(handlerScript)}{exitLine}}}\n";
    }

    // Do not indent multi-line scripts: that would change here-documents and quoted strings.
    private static string IndentIfSingleLine(string script) =>
        script.Contains('\n', StringComparison.Ordinal) ? script.TrimEnd() + "\n" : $"  {script}\n";

    private static BoundedRegex InterpreterRegex => field ??= new(
        @"\A(?<path>(/[\w./-]*/)?(sh|bash|dash|ksh|zsh|python[0-9.]*|perl|ruby|node|php))(\s+\$\{scriptfile\})?\z",
        RegexOptions.ExplicitCapture, limitMs: 30_000);

    [GeneratedRegex(@"\A#![^\n]*\b(ba|da|k|z|a)?sh\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ShellShebangRegex();

    private static BoundedRegex SetErrexitRegex => field ??= new(
        @"^\s*set\s+-[a-z]*e", RegexOptions.ExplicitCapture | RegexOptions.Multiline, limitMs: 30_000);
}
