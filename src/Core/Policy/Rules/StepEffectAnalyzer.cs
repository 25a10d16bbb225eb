using System.Runtime.CompilerServices;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Determines what a step does to its target. It never decides what needs approval.</summary>
public static class StepEffectAnalyzer
{
    private const string UnknownUser = "an unknown user";

    // Views are built for every request, and the steps of a rolling update share their command.
    private static readonly ConditionalWeakTable<StepCommand, CommandFacts> FactsByCommand = [];

    /// <summary>Describes a step from its plan alone, so that a later policy does not change what a run's record says.</summary>
    /// <param name="preview">What is known about the step's preview, if it has one.</param>
    public static StepEffect Describe(PlannedStep step, PreviewCoverage preview)
    {
        preview = PreviewStepFactory.ShowsEffect(step) ? preview : PreviewCoverage.None;
        if (StepConnectorRegistry.FindForStep(step) is not { } connector)
            return new(EffectAction.Unknown, Reversal.Unknown, preview, []);
        if (RowPreviewRule.IsRolledBack(step))
            return new(EffectAction.Change, Reversal.Exact, preview, ListUsers(step, connector));
        var action = GetAction(step, connector);
        var reversal = action == EffectAction.Read ? Reversal.NotNeeded : GetReversal(step);
        // A command without a complete list runs as typed, so it can reach a file that has arrived since the saving.
        if (preview == PreviewCoverage.Incomplete && reversal is Reversal.Exact or Reversal.State && HostChangeItems.SavesMatches(step))
            reversal = Reversal.Partial;
        var isUnsaved = reversal == Reversal.None || step.OfferedUndo is { Reversal: Reversal.Partial };
        var destroysData = action == EffectAction.Change && isUnsaved && DestroysData(step);
        return new(action, reversal, preview, ListUsers(step, connector)) { DestroysData = destroysData };
    }

    /// <summary>Returns whether the step's command is known to delete or overwrite data, whether or not that can be restored.</summary>
    public static bool DestroysData(PlannedStep step) =>
        step is { Ask: null, Undo: null } && StepConnectorRegistry.FindForStep(step) is { } connector && GetFacts(step, connector).DestroysData;

    public static bool ReplacesPassword(PlannedStep step) =>
        step is { Ask: null, Undo: null } && StepConnectorRegistry.FindForStep(step) is { } connector && GetFacts(step, connector).ReplacesPassword;

    /// <summary>
    /// Returns false if the step's command only reads, as any user. A manual step can change anything, and so can a step whose author
    /// gave it a rollback, unless both commands are proven read-only and inspect the system.
    /// </summary>
    public static bool CanMakeChanges(PlannedStep step, EnvironmentProfile profile, PolicyData data) => step switch
    {
        { Ask: not null } => true,
        { EnforceReadOnly: true } or { IsProvenReadOnly: true } => false,
        { Rollback: not null } => !ReadOnlyStepAnalyzer.IsProvenReadOnly(step, profile, data),
        _ => !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data),
    };

    /// <summary>Returns whether a step's written rollback, such as <c>true</c>, evidently changes nothing.</summary>
    public static bool HasEmptyRollback(PlannedStep step)
    {
        var connector = StepConnectorRegistry.GetForStep(step);
        return connector.SupportsScripts && step.Database is null
            && EmptyRollbackRule.ChangesNothing(connector.ToPolicyCommand(step, step.Rollback!.Command), connector.RequiresHosts, PolicyData.Default);
    }

    /// <summary>Returns whether a query calls an administrative function, such as <c>pg_reload_conf</c>.</summary>
    public static bool HasSqlAction(PlannedStep step) => GetFacts(step, StepConnectorRegistry.GetForStep(step)).HasSqlAction;

    /// <summary>Lists the users that the step switches to, or else its logins. Standing approvals store this, so it must not change.</summary>
    internal static ImmutableArray<string> ListMainUsers(PlannedStep step) =>
        StepConnectorRegistry.FindForStep(step) is { } connector ? ListMainUsers(step, connector) : [];

    private static EffectAction GetAction(PlannedStep step, StepConnector connector) => step switch
    {
        { Irreversible: true } or { Undo: not null, IsDryRun: false } => EffectAction.Change,
        { Ask: not null } => EffectAction.Unknown,
        { IsProvenReadOnly: true } or { EnforceReadOnly: true } or { Copy: { Pod: not null, Upload: null } } => EffectAction.Read,
        { Rollback: not null } or { Destructive: true } => EffectAction.Change,
        _ when step.IsDryRun || GetFacts(step, connector).AppearsReadOnly => EffectAction.Unknown,
        _ when TargetCommandRules.IsUnprovenRead(step, EnvironmentProfile.DevFlex, PolicyData.Default) => EffectAction.Unknown,
        _ => EffectAction.Change,
    };

    private static Reversal GetReversal(PlannedStep step) => step switch
    {
        { OfferedUndo: not null, HostChange: not null } => TargetKinds.Get<IUndoRules>(step).GetReversal(step),
        { OfferedUndo: { } offered } => offered.Reversal,
        { Irreversible: true } or { Rollback: null } => Reversal.None,
        { Rollback.Automatic: false } => Reversal.Command,
        _ => TargetKinds.Get<IUndoRules>(step).GetReversal(step),
    };

    private static ImmutableArray<string> ListUsers(PlannedStep step, StepConnector connector)
    {
        var users = ListMainUsers(step, connector);
        if (!connector.RequiresHosts || connector.GetEffectiveUser(step.Become) is not null || !GetFacts(step, connector).UsesLogin)
            return users;
        return [.. users.Union(TargetKinds.DescribeAccess(step).Users, StringComparer.Ordinal)];
    }

    private static ImmutableArray<string> ListMainUsers(PlannedStep step, StepConnector connector)
    {
        var users = connector.RequiresHosts ? GetFacts(step, connector).SudoUsers : [];
        if (connector.GetEffectiveUser(step.Become) is { } become)
            users = [become, .. users.Remove(become)];
        return users.IsEmpty ? [.. TargetKinds.DescribeAccess(step).Users.Distinct(StringComparer.Ordinal)] : users;
    }

    private static CommandFacts GetFacts(PlannedStep step, StepConnector connector) =>
        FactsByCommand.GetValue(connector.ToPolicyCommand(step, step.Command), static command =>
        {
            var analysis = CommandAnalyzer.Analyze(command, isOnHosts: true);
            var users = analysis.Commands.Select(FindSudoUser).OfType<string>().Distinct(StringComparer.Ordinal);
            var hasAction = analysis.Commands.Any(SqlActionFinder.HasAction);
            return new(!hasAction && ReadOnlyStepAnalyzer.LeavesNothingToUndo(analysis, PolicyData.Default), hasAction, [.. users])
            {
                DestroysData = DataLossAnalyzer.DestroysData(command, analysis),
                UsesLogin = !users.Contains(UnknownUser) && analysis.Commands.Any(RunsAsLogin),
                ReplacesPassword = DataLossAnalyzer.ReplacesPassword(analysis),
            };
        });

    // Policy does not follow options such as `sudo -i`. Naming the login user then would understate the command's rights.
    private static string? FindSudoUser(AnalyzedCommand command) =>
        command.BecomeUser ?? (BecomeInvocation.IsSudoOrDoas(command.Program) && !command.AppearsReadOnly ? UnknownUser : null);

    /// <summary>A builtin such as <c>cd</c> or <c>echo</c> does nothing with the login user's rights.</summary>
    private static bool RunsAsLogin(AnalyzedCommand command)
    {
        if (command is not { BecomeUser: null, IsFunction: false, Origin: not CommandOrigin.StepShell })
            return false;
        if (command.Program == "(write)")
            return command.Arguments.Any(word => !word.Text.StartsWith("/dev/", StringComparison.Ordinal));
        return !BecomeInvocation.IsSudoOrDoas(command.Program) && !ReadOnlyStepAnalyzer.StaysInShell(command.Program);
    }

    private sealed record CommandFacts(bool AppearsReadOnly, bool HasSqlAction, ImmutableArray<string> SudoUsers)
    {
        public bool DestroysData { get; init; }

        public bool ReplacesPassword { get; init; }

        public bool UsesLogin { get; init; }
    }
}
