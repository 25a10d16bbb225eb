using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>
/// Builds the shell code that runs around a line (<c>prompt.sh</c>). It loads the login profile, restores the received variables and <c>$?</c>,
/// and reports the new state.
/// </summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal static class PromptHooks
{
    /// <summary>The variables of a login profile that select a client's server.</summary>
    public static readonly ImmutableArray<string> ClientSettings = ["PGDATABASE", "PGHOST", "PGPORT", "PGUSER", "MYSQL_HOST", "MYSQL_TCP_PORT"];

    private const string Start = "eval \"$cavra_hooks\"\n";

    public static bool AreNeeded(PlannedTerminal? terminal) => terminal is { Line: { } line }
        && (!terminal.Saves.IsEmpty || line.ReceivesState || line.ReadsStatus || line.UsesSystemPath || !line.LoginNames.IsEmpty);

    public static StepCommand AddCalls(PlannedStep step, StepCommand command) =>
        AdHocScript.HasHeader(command) ? command with { Argv = [AddCalls(step, command.Argv[0])] } : command;

    public static string AddCalls(PlannedStep step, string script)
    {
        if (!AreNeeded(step.Terminal) || script.Split(ScriptInputFormatter.PromptMarker, 2) is not [var state, var text])
            return script;
        var start = state.IndexOf(AdHocScript.Header, StringComparison.Ordinal) + AdHocScript.Header.Length;
        return $"{state.Insert(start, Start)}; {{ cavra_begin && :; }} 2>/dev/null\n{text}\n\n{{ cavra_end; }} 2>/dev/null\n";
    }

    /// <summary>Builds the code for the host's <c>/bin/sh</c> that hands the hooks to the line's own shell. Returns null if it needs none.</summary>
    public static string? BuildExport(ConnectorCall call)
    {
        if (!AreNeeded(call.Step.Terminal) || !call.Command.Argv[0].Contains(Start, StringComparison.Ordinal))
            return null;
        var terminal = call.Step.Terminal!;
        var line = terminal.Line!;
        var state = ShellStates.FindForMachine(terminal.State, call.Host!.Name)?.Variables ?? [];
        var status = line.Status?.ToString(CultureInfo.InvariantCulture) ?? state.FirstOrDefault(v => v.Name == ShellVariable.Status)?.Value;
        var received = PromptLineRules.SelectReceived(call.Step, state).OrderBy(variable => variable.Name != ShellVariable.Directory);
        var saves = call.IsRollback ? "" : string.Join('\n', terminal.Saves);
        var hooks = $"""
            cavra_nonce=cavra{call.Nonce} cavra_previous={Quote(status ?? "0")} cavra_saves={Quote(saves)}
            {HostScriptLibrary.Load("prompt")}{FormatLogin(call.Step)}{FormatDirectory(call.Step)}{PromptScript.FormatState(received)}
            {(line.UsesSystemPath ? "PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin" : "")}
            """;
        return $"cavra_hooks={Quote(hooks)}; export cavra_hooks\n";
    }

    /// <summary>Returns the directory that the host enters before it starts the step's shell.</summary>
    public static string GetStartDirectory(PlannedStep step) => step.Terminal is { Line.LeavesDirectory: true } ? "/work" : step.WorkingDirectory;

    private static string Quote(string text) => ShellQuoting.QuoteAlways(text);

    private static string FormatDirectory(PlannedStep step) => GetStartDirectory(step) == step.WorkingDirectory
        ? ""
        : $"cavra_enter {Quote(step.WorkingDirectory)} {Quote(step.Terminal!.Line!.Prediction.Directory!)}\n";

    /// <summary>A proven read gets nothing that could change its programs. Unless someone approves it, it gets no possible secret either.</summary>
    private static string FormatLogin(PlannedStep step)
    {
        var names = step.Terminal!.Line!.LoginNames;
        if (!step.IsProvenReadOnly && names.Contains(ShellVariable.Any))
            return "cavra_read_profile; eval \"$cavra_profile\"\n";
        var isUnreviewed = step is { IsProvenReadOnly: true, Decision.Verdict: Verdict.Allow };
        var imports = names.Where(name => name != ShellVariable.Any && (!isUnreviewed || name == "PATH" || ClientSettings.Contains(name)))
            .Select(name => $"cavra_import {Quote(name)} {(ClientSettings.Contains(name) ? "export" : ":")}\n").ToList();
        return imports.Count == 0 ? "" : "cavra_read_profile\n" + string.Concat(imports);
    }
}
