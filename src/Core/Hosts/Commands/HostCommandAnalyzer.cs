using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>
/// Tells what a command does on a host: its operations, for diffs and undo, and the calls whose matches the host can list. Servers and workers
/// must get the same results. Asking again is cheap, because <see cref="HostCommand"/> keeps them.
/// </summary>
public static class HostCommandAnalyzer
{
    internal const string DefaultDirectory = "/work";

    /// <summary>The explanation for a command that lacks only quotes.</summary>
    public const string QuotingAdvice = "the host's shell can expand a wildcard in its expression. "
        + "With that expression in single quotes, it can be undone. Through ssh, also put the whole command in double quotes";

    /// <summary>Analyzes one form of a step's command, without the policy's declared tools.</summary>
    public static HostCommandEffects Analyze(PlannedStep step, StepCommand command) => Analyze(step, command, []);

    /// <summary>Returns whether the command changes something, and <c>rollback: auto</c> appears to cover all of it. Use it for advice.</summary>
    public static bool CanRestoreEverything(StepCommand command, string directory) =>
        Analyze(command, directory, null, []) is { Problem: null } effects
        && effects.Operations.Any(operation => operation.Kind != HostOperationKind.EnterDirectory)
        && !effects.Operations.SelectMany(HostChangeItems.ListSaved).Any(HostPaths.IsProtected);

    /// <summary>Analyzes a command that is shown to people. Its directory is unknown, so a relative path is a problem.</summary>
    public static HostCommandEffects AnalyzeDisplayed(StepCommand command) => Analyze(command, DefaultDirectory, null, []);

    /// <summary>Analyzes an ad hoc command as typed, without the policy's declared tools.</summary>
    public static HostCommandEffects AnalyzeTyped(string text, string? directory, string? account)
    {
        var command = new StepCommand { Argv = [AdHocScript.Header + text], Shell = true };
        return HostCommand.Read(command, []).GetEffects(new(directory, account));
    }

    /// <summary>Analyzes one form of a step's command in the way in which its saved items were planned.</summary>
    public static HostCommandEffects AnalyzeSaved(PlannedStep step, StepCommand command)
    {
        if (step.HostChange is { IsExpandedOnHost: true })
            return AnalyzeTrees(step, HostCommand.Read(command, []), step.HostChange.GetPrograms());
        return Analyze(step, command);
    }

    /// <inheritdoc cref="AnalyzeForUndo"/>
    public static HostCommandEffects AnalyzeWithTrees(PlannedStep step) => AnalyzeForUndo(step, step.Command, []);

    /// <summary>Lists the operations that can be recognized, whatever else the command does.</summary>
    public static ImmutableArray<HostOperation> ListKnownOperations(PlannedStep step)
    {
        if (IsScript(step, step.Command))
            return AnalyzeTrees(step, HostCommand.Read(step.Command, [])).Operations;
        return Analyze(step, step.Command).Operations;
    }

    /// <summary>Reads the calls as they were numbered when the probe was planned.</summary>
    public static ProbedCommand ReadMatches(PlannedProbe probe) => ReadMatches(probe.Command, probe.GetPrograms());

    public static ProbedCommand ReadMatches(StepCommand command) => ReadMatches(command, ProgramSet.All);

    /// <summary>Returns why a command has no undo although people expect one, as a clause, or null.</summary>
    public static string? ExplainMissingUndo(PlannedStep step)
    {
        if (!IsScript(step, step.Command))
            return null;
        if (LacksOnlyQuotes(step))
            return QuotingAdvice;
        var calls = HostCommand.Read(step.Command, []).Statements.Where(statement => !statement.IsRead).Select(statement => statement.Call);
        if (!calls.OfType<ProgramCall>().Any(call => HostPrograms.Find(call)?.IsUndoExpected(call) == true))
            return null;
        return AnalyzeForUndo(step, step.Command, [], ProgramSet.All).Problem;
    }

    internal static ProbedCommand ReadMatches(StepCommand command, ProgramSet programs)
    {
        if (command.Edit is not null)
            return ProbedCommand.Unknown with { Impacts = ListImpacts(command) };
        return HostCommand.Read(command, []).GetMatches(programs);
    }

    /// <summary>Also accepts the patterns, trees and containers that a host can save. No diff can be calculated for them.</summary>
    internal static HostCommandEffects AnalyzeForUndo(
        PlannedStep step, StepCommand command, ImmutableArray<DeclaredTool> tools, ProgramSet programs = ProgramSet.Containers)
    {
        var literal = Analyze(step, command, tools);
        if (literal.Problem is null || !IsScript(step, command))
            return literal;
        var parsed = HostCommand.Read(command, tools);
        var effects = AnalyzeTrees(step, parsed, programs);
        if (effects.Problem is not null)
            return literal with { Problem = effects.Problem };
        if (parsed.RequestedAction is not null)
            return literal;
        return effects with { PreviewProblem = literal.PreviewProblem };
    }

    internal static HostCommandEffects Analyze(PlannedStep step, StepCommand command, ImmutableArray<DeclaredTool> tools)
    {
        if (!ShellConnectors.Contains(step.Connector))
            return HostCommandEffects.ForProblem("a playbook can change anything");
        return Analyze(command, step.WorkingDirectory, step.Become, tools);
    }

    internal static HostCommandEffects Analyze(StepCommand command, string directory, string? account, ImmutableArray<DeclaredTool> tools)
    {
        if (command.Edit is { } edit)
            return FileEditEffects.Analyze(edit, account);
        var parsed = HostCommand.Read(command, tools);
        var effects = parsed.GetEffects(new(directory == DefaultDirectory ? null : directory, account));
        if (effects.Problem is not null || parsed.RequestedAction is not { } action)
            return effects;
        var problem = $"a URL names an action ({action})";
        return effects with { Problem = problem, PreviewProblem = problem };
    }

    /// <summary>Lists how a command without matches of its own can change those of later commands.</summary>
    internal static ImmutableArray<HostImpact> ListImpacts(StepCommand command)
    {
        var effects = Analyze(command, DefaultDirectory, null, []);
        if (effects.Problem is not null)
            return ProbedCommand.Unknown.Impacts;
        return [.. effects.Operations.SelectMany(HostChangeItems.ListSaved).Select(ToImpact)];
    }

    private static HostImpact ToImpact(HostChangeItem item) =>
        item.Action == HostChangeItem.Service ? new(HostImpacts.Service) : new(HostImpacts.Content, HostPaths.RemoveParents(item.Target));

    private static bool IsScript(PlannedStep step, StepCommand command) => ShellConnectors.Contains(step.Connector) && command.Edit is null;

    private static bool LacksOnlyQuotes(PlannedStep step)
    {
        var command = HostCommand.Read(step.Command, []);
        return AnalyzeTrees(step, command, ProgramSet.All).Problem is not null
            && AnalyzeTrees(step, command, ProgramSet.All, quotesExpressions: true) is { Problem: null, Operations.IsEmpty: false } quoted
            && !quoted.Operations.SelectMany(HostChangeItems.ListSaved).Any(HostPaths.IsProtected);
    }

    private static HostCommandEffects AnalyzeTrees(
        PlannedStep step, HostCommand command, ProgramSet programs = ProgramSet.Containers, bool quotesExpressions = false)
    {
        var directory = step.WorkingDirectory == DefaultDirectory ? PathPatternReader.StartDirectory : step.WorkingDirectory;
        var effects = command.GetEffects(new(directory, step.Become)
        {
            ReadsTrees = true,
            Programs = programs,
            QuotesExpressions = quotesExpressions,
        });
        return effects with { Operations = ExpandedChangeItems.JoinNewDirectories(effects.Operations) };
    }
}
