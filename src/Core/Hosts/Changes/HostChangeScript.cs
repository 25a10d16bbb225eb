using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Changes;

/// <summary>
/// Builds the script that inspects, saves or restores a step's files and services on a host (ADR 41). The worker and the server that signs
/// its login certificate build the same text.
/// </summary>
public static class HostChangeScript
{
    /// <summary>The environment variable with the request to the script, such as <c>record 1</c>.</summary>
    public const string RequestVariable = "CAVRA_CHANGE";

    /// <summary>A restore may stop and start several services, so a step's shorter timeout does not apply to it.</summary>
    public const int MinRestoreTimeoutSeconds = 300;

    /// <summary>Creates the SSH step that runs the script. If the step <see cref="SavesNothing"/>, the script only observes.</summary>
    /// <param name="runKey">See <see cref="HostChangeScope.RunKey"/>.</param>
    public static PlannedStep CreateStep(PlannedStep step, string runKey, PlannedHost host, bool isRollback) =>
        new()
        {
            Number = step.Number,
            Name = step.Name,
            Phase = step.Phase,
            Command = CreateCommand(step, runKey, host, isRollback),
            Connector = ShellConnectors.Ssh,
            Hosts = [host],
            Become = SelectAccount(step),
            // The script of an undo is its command.
            Guard = step.Undo is null ? null : step.Guard,
            Credentials = [new CredentialUse("", RequestVariable, 0)],
            SandboxProfile = step.SandboxProfile,
            Decision = step.Decision,
            Digest = step.Digest,
        };

    /// <summary>Creates the SSH step that reports when the files that a step installs last changed.</summary>
    public static PlannedStep CreateSourceCheckStep(PlannedStep step, PlannedHost host)
    {
        var script = $"{HostScriptLibrary.Sources}main 2>/dev/null\nsay end";
        return CreateStep(step, "", host, isRollback: false) with { Command = new() { Argv = [script], Shell = true } };
    }

    /// <summary>Returns whether a preview step has patterns or trees to check, and may use the account that saves them.</summary>
    public static bool CanCheckUndo(PlannedStep step, PlannedHost host) => step is { IsDryRun: true, HostChange: { Probe: { } probe } change }
        && (change.IsExpandedOnHost || change.IsUndoOptional)
        && (probe.IsPrivileged || (change.Account ?? host.User) == host.User);

    /// <summary>Creates the SSH step that reports why a host would refuse to save the previewed step.</summary>
    public static PlannedStep CreateUndoCheckStep(PlannedStep step, PlannedHost host)
    {
        var settings = $"run_key='' requests=check login={ShellQuoting.QuoteAlways(host.User)} max_bytes={HostPaths.MaxSavedBytes}\n";
        var script = $"{settings}{HostScriptLibrary.Check}{FormatItems(step, host)}\nmain 2>/dev/null\nsay end";
        return CreateStep(step, "", host, isRollback: false) with
        {
            Become = step.HostChange!.Account,
            Command = new() { Argv = [script], Shell = true },
        };
    }

    /// <summary>Creates the call that runs the script, for its login certificate.</summary>
    public static ConnectorCall CreateCertifiedCall(PlannedStep step, string runKey, PlannedHost host, bool isRollback, string nonce)
    {
        var scriptStep = CreateStep(step, runKey, host, isRollback);
        return new(scriptStep, scriptStep.Command, host, nonce) { Become = scriptStep.Become, IsGuarded = scriptStep.Guard is not null };
    }

    /// <summary>Returns whether the step's command runs without saved copies. An optional diff must not add the limits of saving.</summary>
    public static bool SavesNothing(PlannedStep step) =>
        step is { HostChange: null }
            or { AppliedChange: { IsDiffOptional: true } or { Probe: not null }, SavesChanges: false };

    /// <summary>Returns whether the text can be part of a path on a host.</summary>
    public static bool IsValidRunKey(string text) => text.Length is > 0 and <= 64 && text.All(c => char.IsAsciiDigit(c) || c == '-');

    /// <summary>Builds the script that a lockout guard keeps on the host, from the functions of a rollback and its own.</summary>
    internal static string BuildRevert(PlannedStep step, string runKey, PlannedHost host)
    {
        var (_, functions) = SelectFunctions(step, isRollback: true);
        if (step.Undo is not null)
            functions += HostScriptLibrary.Checkouts + HostScriptLibrary.CheckoutRestore;
        var command = step.Undo is null
            ? FormatCommand(step, runKey, host, "flush revert", functions + HostScriptLibrary.Load("guard-revert"))
            : FormatCommand(
                step, runKey, host, "flush revert release", functions + FormatUndoLog(step, runKey, host) + HostScriptLibrary.Load("guard-redo"));
        return $"{{\n{command.Argv[0]}\n}} </dev/null";
    }

    /// <summary>Returns whether root may save the step's paths in other users' directories, for a requested undo.</summary>
    public static bool CanSaveShared(PlannedStep step) =>
        step is { Inspection: not null, HostChange: { IsUndoOptional: true, Account: null or "root" }, Guard: null };

    /// <summary>Sets the variables with which a host decides what it saves, and where.</summary>
    internal static string FormatSaveOptions(PlannedStep step)
    {
        var options = "";
        if (step.Guard is null && !step.HostChange!.Items.Any(item => item.IsChangedPath))
            options += "has_only_services=yes\n";
        if (step is { Inspection.ChecksUndo: true, HostChange.IsUndoOptional: true })
            options += "frees_logs=yes\n";
        if (CanSaveShared(step))
            options += "can_save_shared=yes\n";
        if (step is { Inspection.OnlyWarns: false, Guard: null, OnUnhealthy: null, OfferedUndo: null })
            options += "watches_services=yes\n";
        if (step.OfferedUndo is not null)
            options += "defers_health=yes\n";
        return options;
    }

    private static bool HasCheckouts(PlannedStep step) => step.HostChange!.Items.Any(item => item.Action == ExpandedChangeItems.CheckoutAction);

    private static string? SelectAccount(PlannedStep step) => step switch
    {
        { IsDryRun: true, Undo: null } => null,
        { HostChange: { } change } when !SavesNothing(step) => change.Account,
        // For an argument list, the sudoers rule need not allow a shell.
        { Command.Shell: false } => null,
        _ => step.Become,
    };

    private static StepCommand CreateCommand(PlannedStep step, string runKey, PlannedHost host, bool isRollback)
    {
        if (SavesNothing(step))
            return new() { Argv = [$"{HostScriptLibrary.Observe}main 2>/dev/null\nsay end"], Shell = true };
        var (requests, functions) = SelectFunctions(step, isRollback);
        // A restore also takes the entries of other steps, which may have containers.
        if ((isRollback || step.Undo is not null) && !step.HostChange!.HasContainers)
            functions += ContainerItems.LoadSave() + ContainerItems.LoadRestore();
        if (isRollback || step.Undo is not null || (HasCheckouts(step) && requests.EndsWith("restore", StringComparison.Ordinal)))
            functions += (HasCheckouts(step) ? "" : HostScriptLibrary.Checkouts) + HostScriptLibrary.CheckoutRestore;
        if (step.Undo is { Staying.IsDefaultOrEmpty: false })
            functions += HostScriptLibrary.Load("merge");
        if (step is { Guard: not null, Rollback.Automatic: true })
            functions += HostScriptLibrary.GuardedProtection;
        if (step is { Guard: not null, Undo: not null })
            functions += FormatUndoLog(step, runKey, host) + HostScriptLibrary.Load("guard-undo");
        if (!isRollback && HealthScript.AnswersRequest(step))
            return FormatCommand(step, runKey, host, $"{requests} health", functions, HealthScript.LoadRequest(step));
        return FormatCommand(step, runKey, host, requests, functions);
    }

    private static StepCommand FormatCommand(PlannedStep step, string runKey, PlannedHost host, string requests, string functions, string health = "")
    {
        var change = step.HostChange!;
        // Two inventory hosts can be one machine.
        var directory = $"{step.Undo?.RunKey ?? runKey}-{host.Name}";
        var script = string.Create(CultureInfo.InvariantCulture, $$"""
            run_key={{ShellQuoting.QuoteAlways(directory)}} step={{step.Number}} requests='{{requests}}'
            lifetime={{change.LifetimeSeconds}} max_bytes={{HostPaths.MaxSavedBytes}} automatic={{(step.SavesChanges ? "yes" : "no")}}
            {{functions}}{{FormatOtherRuns(step.Undo, host)}}{{FormatItems(step, host)}}
            {{health}}main
            say end
            """);
        return new() { Argv = [script], Shell = true };
    }

    private static string FormatUndoLog(PlannedStep step, string runKey, PlannedHost host)
    {
        var name = FormattableString.Invariant($"undo-{runKey}-{host.Name}-{step.Number}");
        return $"undo_log=$base/{ShellQuoting.QuoteAlways(name)} undone_steps={string.Join(',', step.Undo!.Steps)}\n";
    }

    internal static string FormatItems(PlannedStep step, PlannedHost host)
    {
        var change = step.HostChange!;
        var function = change.IsExpandedOnHost ? "expand_item" : "item";
        var login = change.IsExpandedOnHost ? $"login={ShellQuoting.QuoteAlways(host.User)}\n" : "";
        var library = change.HasContainers ? ContainerItems.LoadSave() : "";
        if (HasCheckouts(step))
            library += HostScriptLibrary.Checkouts + HostScriptLibrary.Load("checkout-targets");
        var calls = change.Items.Select(item => item.IsContainer ? ContainerItems.FormatCall(item) : $"{function} {HostChangeItems.FormatItem(item)}");
        if (step.Rollback is { IsOnlyOffered: true })
            calls = calls.Prepend("say offered");
        return $"{library}{login}list_items() {{\n{string.Concat(calls.Select(call => call + '\n'))}:\n}}";
    }

    /// <summary>Sets the lists that <c>restore.sh</c> describes. They are in the text, so that a login certificate covers them.</summary>
    private static string FormatOtherRuns(PlannedUndo? undo, PlannedHost host)
    {
        if (undo is not { IsExtended: true })
            return "";
        var restarts = undo.Restarts.IsDefault ? [] : undo.Restarts;
        var staying = undo.Staying.IsDefault ? [] : undo.Staying.RemoveAll(later => !later.Hosts.Contains(host.Name));
        return FormatList("older_runs", undo.Older, FormatRun)
            + FormatList("staying_steps", staying, later => $"{later.RunKey}-{host.Name}\t{later.Step}\t{string.Join('\t', later.Paths)}")
            + FormatList("assumed_runs", undo.Assumed, FormatRun)
            + FormatList("redeployments", restarts.RemoveAll(item => !item.IsContainer), item => item.Target)
            + FormatList("restarts", restarts.RemoveAll(item => item.IsContainer), item => $"{item.Target}\t{item.Name}");

        string FormatRun(UndoneSteps run) => $"{run.RunKey}-{host.Name}\t{string.Join(',', run.Steps)}\t{string.Join(',', run.ConfirmedSteps)}";
    }

    private static string FormatList<T>(string variable, ImmutableArray<T> items, Func<T, string> format) =>
        items.IsDefaultOrEmpty ? "" : $"{variable}={ShellQuoting.QuoteAlways(string.Concat(items.Select(item => '\n' + format(item))))}\n";

    /// <summary>Returns only what the attempt can need, because a host parses the whole script for each request.</summary>
    private static (string Requests, string Functions) SelectFunctions(PlannedStep step, bool isRollback)
    {
        if (step is { IsDryRun: true, Undo: null })
            return ("inspect", HostScriptLibrary.Inspect);
        var restore = step.HostChange!.HasContainers ? HostScriptLibrary.Restore + ContainerItems.LoadRestore() : HostScriptLibrary.Restore;
        if (isRollback || step.Undo is not null)
            return (step.IsDryRun ? "survey" : "restore", HostScriptLibrary.Journal + HostScriptLibrary.Services + restore);
        var saving = FormatSaveOptions(step) + HostScriptLibrary.Journal + HostScriptLibrary.Save;
        if (step.HostChange!.IsExpandedOnHost || step.HostChange.Items.Any(item => item.Source.Length > 0))
            saving += HostScriptLibrary.Trees;
        // A step is restored at once if it cannot start after its services have stopped, or if it differs from its preview.
        if (step.HostChange!.Items.Any(item => item is { Action: HostChangeItem.Service, Name: "stop" }))
            return ("save quiesce record restore", saving + HostScriptLibrary.Services + restore);
        if (step is { Preview.IsAuto: true } or { Inspection.IsBinding: true })
            return ("save record restore", saving + HostScriptLibrary.Services + restore);
        return ("save record", saving + (step.HostChange!.HasServices ? HostScriptLibrary.Services : ""));
    }
}
