using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Shells;

/// <summary>Compares the scripts of a new version with those of the stored one, which may predate the default shell.</summary>
public sealed class ShellComparison
{
    private const string ShShebang = "#!/bin/sh\n";
    private const string MarkdownShHeader = ScriptInputFormatter.SandboxHeader;
    private const string MarkdownBashHeader = "#!/usr/bin/env bash\n" + MarkdownShHeader;

    private readonly HashSet<string> _stored;
    private readonly string[] _earlierHeaders;
    private readonly SortedSet<int> _changedSteps = [];
    private readonly SortedSet<string> _replacedHeaders = new(StringComparer.Ordinal);

    /// <param name="written">The runbook as this release reads it.</param>
    /// <param name="stored">The latest stored version, or null.</param>
    /// <param name="isMarkdown">Whether the stored version was read from Markdown.</param>
    public ShellComparison(Runbook written, Runbook? stored, bool isMarkdown)
    {
        var commands = (stored?.EnumerateAllSteps() ?? []).SelectMany(entry => ListCommands(entry.Step));
        _stored = [.. commands.Where(command => command.Shell).Select(command => command.Argv[0])];
        _earlierHeaders = isMarkdown || !written.Uses.IsEmpty ? ["", MarkdownShHeader, MarkdownBashHeader] : [""];
        Runbook = RewriteScripts(written, (script, _) => KeepEquivalent(script));
        WithStoredShells = RewriteScripts(Runbook, RestoreShell);
    }

    /// <summary>The runbook to save. A script that means what it did keeps its stored text, and so its digest.</summary>
    public Runbook Runbook { get; }

    /// <summary>The runbook as it would be without the default shell, for the scripts that the stored version has too.</summary>
    public Runbook WithStoredShells { get; }

    /// <summary>Whether the default shell changes a script that was not edited.</summary>
    public bool HasChanges => _changedSteps.Count > 0;

    /// <summary>Names the scripts that change, as in <c>the scripts of steps 1, 3</c>.</summary>
    public string ChangedScripts => (_changedSteps.Count == 1 ? "the script of step " : "the scripts of steps ") + string.Join(", ", _changedSteps);

    /// <summary>The edit with which a script keeps its stored meaning and digest.</summary>
    public string Fix => "start each script with " + string.Join(", or ", _replacedHeaders.Select(header => header switch
    {
        MarkdownShHeader => "the lines `#!/bin/sh` and `set -eu` in an sh block",
        MarkdownBashHeader => "the lines `#!/usr/bin/env bash` and `set -eu` in a bash block",
        _ => "the line `#!/bin/sh`",
    }));

    /// <summary>Describes the change, as a sentence without its period.</summary>
    public string Summary => $"The new default shell applies to {ChangedScripts}: bash, which stops at a failed command or an unset variable, "
        + "and in a change also at a failure within a pipeline";

    /// <summary>Compares a stored version with the one that its next edit would save. Returns null if its source cannot be read.</summary>
    public static ShellComparison? ForNextVersion(RunbookDocument document, Runbook stored)
    {
        if (RunbookLoader.ReadWithDefaultShell(document) is not { } written)
            return null;
        var isMarkdown = RunbookLoader.IsMarkdown(document.Source, document.ContentType);
        var own = new ShellComparison(written, stored, isMarkdown);
        var next = own.WithStoredShells.EnumerateAllSteps().SelectMany(entry => ListCommands(entry.Step))
            .Zip(own.Runbook.EnumerateAllSteps().SelectMany(entry => ListCommands(entry.Step)))
            .Where(pair => pair.First.Shell)
            .DistinctBy(pair => pair.First.Argv[0], StringComparer.Ordinal)
            .ToDictionary(pair => pair.First.Argv[0], pair => pair.Second.Argv[0], StringComparer.Ordinal);
        // The stored steps have their final numbers, because they include those of used runbooks.
        return new(RewriteScripts(stored, (script, _) => next.GetValueOrDefault(script, script)), stored, isMarkdown);
    }

    /// <summary>Returns whether two sources have as many shebangs. Adding or removing one is an edit, although the digest may not show it.</summary>
    public static bool HaveSameShebangs(string first, string second) => first.AsSpan().Count("#!/") == second.AsSpan().Count("#!/");

    private string KeepEquivalent(string script)
    {
        if (_stored.Contains(script))
            return script;
        if (script.StartsWith(ShShebang, StringComparison.Ordinal))
        {
            var body = script[ShShebang.Length..];
            // A one-line YAML string gains a line break when it becomes a block for the shebang.
            return _stored.FirstOrDefault(old => old.TrimEnd('\n') == body.TrimEnd('\n') && !old.StartsWith("#!", StringComparison.Ordinal)) ?? script;
        }

        var isSameInBash = FindEarlierHeader(script) == MarkdownBashHeader && !PipelineCheckScript.AppliesTo(new() { Argv = [script], Shell = true });
        return isSameInBash ? MarkdownBashHeader + script[AdHocScript.Header.Length..] : script;
    }

    private string RestoreShell(string script, int stepNumber)
    {
        if (_stored.Contains(script) || FindEarlierHeader(script) is not { } header)
            return script;
        _changedSteps.Add(stepNumber);
        _replacedHeaders.Add(header);
        return header + script[AdHocScript.Header.Length..];
    }

    private string? FindEarlierHeader(string script) =>
        AdHocScript.HasHeader(script) ? Array.Find(_earlierHeaders, header => _stored.Contains(header + script[AdHocScript.Header.Length..])) : null;

    private static IEnumerable<StepCommand> ListCommands(RunbookStep step) =>
        new[] { step.Command, step.Rollback?.Command, step.Preview?.Command }.OfType<StepCommand>();

    private static Runbook RewriteScripts(Runbook runbook, Func<string, int, string> rewrite)
    {
        var number = 0;
        return runbook with
        {
            Prechecks = [.. runbook.Prechecks.Select(RewriteStep)],
            Steps = [.. runbook.Steps.Select(RewriteStep)],
            Postchecks = [.. runbook.Postchecks.Select(RewriteStep)],
        };

        RunbookStep RewriteStep(RunbookStep step)
        {
            number++;
            return step with
            {
                Command = Rewrite(step.Command),
                Rollback = step.Rollback is { Command.Shell: true } rollback ? rollback with { Command = Rewrite(rollback.Command) } : step.Rollback,
                Preview = step.Preview is { Command.Shell: true } preview ? preview with { Command = Rewrite(preview.Command) } : step.Preview,
            };
        }

        StepCommand Rewrite(StepCommand command) => command.Shell ? command with { Argv = [rewrite(command.Argv[0], number)] } : command;
    }
}
