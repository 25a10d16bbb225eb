using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Rules for the steps that preview or save files and services on hosts. They leave all other steps alone.</summary>
internal static class HostChangeSteps
{
    /// <summary>A change to the login user's own keys needs root for its lockout guard.</summary>
    private static readonly string[] PrivilegeHints = ["sudo", "doas", ".ssh", "authorized_"];

    /// <summary>Returns whether the step has an automatic preview or rollback on hosts.</summary>
    public static bool IsAutomatic(RunbookStep step)
    {
        var usesAuto = step.Rollback?.IsAutomatic == true || step.Preview?.IsAuto == true;
        return usesAuto && HostKind.IsOnHosts(step);
    }

    public static bool IsPlaybook(RunbookStep step) => StepConnectorRegistry.FindByName(step.Connector) is { SupportsScripts: false };

    /// <summary>Returns whether the saved copies may belong to another user although the step has no <c>become</c>.</summary>
    public static bool MaySwitchUser(RunbookStep step)
    {
        if (step.Undo is not null || step.Guard is not null || step.TestsHost)
            return true;
        return IsAutomatic(step) && HintsAtPrivileges(step.Command.Argv.Concat(step.Files));
    }

    public static bool HintsAtPrivileges(IEnumerable<string> texts) =>
        texts.Any(text => PrivilegeHints.Any(hint => text.Contains(hint, StringComparison.Ordinal)));

    /// <summary>Returns the step so that it keeps its change if only a read at the end of its command fails.</summary>
    public static PlannedStep KeepAfterFailedRead(PlannedStep step)
    {
        if (step is not { Rollback.Automatic: true, HostChange: { } change, Command.Edit: null })
            return step;
        if (!TrailingReadAnalyzer.HasTrailingRead(StepShellState.GetCommandWithState(step, isRollback: false), change.Items))
            return step;
        return step with { HostChange = change with { IsKeptAfterFailedRead = true } };
    }

    /// <summary>Returns the step's time limit, with the time that saving or restoring needs.</summary>
    public static int ExtendTimeout(PlannedStep step, int seconds, bool isRestore)
    {
        if (step.HostChange is not { } change)
            return seconds;
        if (isRestore)
            return Math.Max(seconds, HostChangeScript.MinRestoreTimeoutSeconds);

        // Recording waits for the health of a release.
        return change.HasContainers ? seconds + HostChangeScript.MinRestoreTimeoutSeconds : seconds;
    }

    /// <summary>Lists the files and services by which a search finds the step.</summary>
    public static IEnumerable<string> ListSearchTexts(PlannedStep step) =>
        step.HostChange?.Items.Select(item => Path.Join(item.Target, item.IsChangedPath ? item.Name : "")) ?? [];
}
