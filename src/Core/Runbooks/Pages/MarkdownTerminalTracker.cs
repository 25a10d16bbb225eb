using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Decides which blocks of a Markdown runbook share a terminal, and which shell runs each of them.</summary>
internal sealed class MarkdownTerminalTracker
{
    /// <summary>The <c>cd</c> commands of manual blocks that no later command has needed yet.</summary>
    private readonly List<ManualDirectoryChange> _manualChanges = [];
    private int _terminalNumber = 1;
    private bool _hasState;

    /// <summary>Starts a terminal that shares nothing with the earlier blocks.</summary>
    public void StartNewTerminal()
    {
        (_terminalNumber, _hasState) = (_terminalNumber + 1, false);
        _manualChanges.Clear();
    }

    /// <summary>Converts a block's text to a command. A single plain command needs no shell, so it becomes an argument list.</summary>
    public static StepCommand CreateCommand(string text, string shell)
    {
        var command = DefaultShell.CreateCommand(text);
        if (!command.Shell)
            return command;
        // People mark any shell code as `sh` or `bash`, for its highlighting. Only `zsh` names a shell.
        var script = shell == "zsh" && AdHocScript.HasHeader(command) ? "#!/usr/bin/env zsh\nset -eu\n" + text.Trim() : command.Argv[0];
        return command with { Argv = [MarkdownPlaceholderParser.RequoteTemplates(script)] };
    }

    /// <summary>Returns the terminal name for the next command step, or null if no earlier block changes shell state.</summary>
    public string? AddCommand(MarkdownCommandBlock block, StepCommand command)
    {
        if (block.Fields.Any(f => f is { Name: "connector", Value: RawScalar name }
            && StepConnectorRegistry.FindByName(name.Text) is not { SupportsScripts: true }))
            return null;
        _hasState |= ShellBlock.Analyze(command).ChangesShell;
        return _hasState ? string.Create(CultureInfo.InvariantCulture, $"page{_terminalNumber}") : null;
    }

    /// <summary>Remembers the <c>cd</c> commands of a block that a person runs, because Cavra cannot observe their effect.</summary>
    public void AddManualBlock(MarkdownCommandBlock block, string condition)
    {
        if (CdCommandRegex.Matches(block.Script).Select(m => m.Groups["command"].Value).ToList() is { Count: > 0 } commands)
            _manualChanges.Add(new(
                block with { Script = string.Join('\n', commands), Fields = [.. block.Fields.Where(f => f.Name is "hosts" or "become")] }, condition));
    }

    /// <summary>Returns the directory changes of manual blocks that must become steps before this block, and forgets them.</summary>
    public List<ManualDirectoryChange> TakeManualChanges(MarkdownCommandBlock block)
    {
        var changes = _manualChanges.FindAll(c => c.Block.Hosts.SequenceEqual(block.Hosts));
        _manualChanges.RemoveAll(changes.Contains);
        return changes;
    }

    private static BoundedRegex CdCommandRegex => field ??= new(
        """^(?<command>cd([ \t]+("[^"\n]*"|'[^'\n]*'|[^\s;&|]+))?)[ \t]*(&&|;|#|$)""",
        RegexOptions.ExplicitCapture | RegexOptions.Multiline);
}

/// <summary>The <c>cd</c> commands of a manual block, and the <c>when</c> expression of that block.</summary>
internal sealed record ManualDirectoryChange(MarkdownCommandBlock Block, string Condition);
