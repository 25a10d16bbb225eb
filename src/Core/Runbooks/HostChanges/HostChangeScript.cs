using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.HostChanges;

/// <summary>
/// Builds the script that inspects, saves or restores a step's files and services on a host (ADR 41). The worker and the server that signs
/// its login certificate build the same text.
/// </summary>
public static class HostChangeScript
{
    /// <summary>The environment variable with the request to the script, such as <c>record 1</c>.</summary>
    public const string RequestVariable = "CAVRA_CHANGE";

    private static readonly string InspectFunctions = LoadScripts("files", "inspect");
    private static readonly string JournalFunctions = LoadScripts("files", "journal");
    private static readonly string ServiceFunctions = LoadScripts("services");
    private static readonly string RestoreFunctions = LoadScripts("restore");

    private static readonly string SaveFunctions = LoadScripts("save") + $$"""
        protected_reason={{ShellQuoting.QuoteAlways(HostPaths.ProtectedReason)}}
        is_protected() { case $1/ in {{string.Join('|', HostPaths.ProtectedPaths.Select(path => path + "/*"))}}) return 0 ;; esac; return 1; }
        is_protected_service() { case $1 in {{string.Join('|', HostPaths.ProtectedServices)}}) return 0 ;; esac; return 1; }

        """;

    /// <summary>Creates the SSH step that runs the script for a step with a <see cref="PlannedStep.HostChange"/>.</summary>
    /// <param name="runKey">See <see cref="HostChangeScope.RunKey"/>.</param>
    public static PlannedStep CreateStep(PlannedStep step, string runKey, PlannedHost host, bool isRollback)
    {
        var change = step.HostChange!;
        var isInspection = step is { IsDryRun: true, Undo: null };
        var (requests, functions) = isInspection ? ("inspect", InspectFunctions) : SelectFunctions(step, isRollback);
        // Two inventory hosts can be one machine.
        var directory = $"{step.Undo?.RunKey ?? runKey}-{host.Name}";
        var script = string.Create(CultureInfo.InvariantCulture, $$"""
            run_key={{ShellQuoting.QuoteAlways(directory)}} step={{step.Number}} requests='{{requests}}'
            lifetime={{change.LifetimeSeconds}} max_bytes={{HostPaths.MaxSavedBytes}} automatic={{(step.Rollback is { Automatic: true } ? "yes" : "no")}}
            {{functions}}list_items() {
            {{string.Concat(change.Items.Select(item => $"item {FormatItem(item)}\n"))}}:
            }
            main
            say end
            """);
        return new()
        {
            Number = step.Number,
            Name = step.Name,
            Phase = step.Phase,
            Command = new() { Argv = [script], Shell = true },
            Connector = StepConnectorRegistry.DefaultWithHosts,
            Hosts = [host],
            Become = isInspection ? null : change.Account,
            Credentials = [new CredentialUse("", RequestVariable, 0)],
            SandboxProfile = step.SandboxProfile,
            Decision = step.Decision,
            Digest = step.Digest,
        };
    }

    /// <summary>Returns whether the text can be part of a path on a host.</summary>
    public static bool IsValidRunKey(string text) => text.Length is > 0 and <= 64 && text.All(c => char.IsAsciiDigit(c) || c == '-');

    internal static string FormatItem(HostChangeItem item) => string.Join(
        ' ', new[] { item.Action, item.Target, item.Name, item.Source, item.KeepsLink ? "keep" : "follow" }.Select(ShellQuoting.QuoteAlways));

    /// <summary>Returns only what the attempt can need, because a host parses the whole script for each request.</summary>
    private static (string Requests, string Functions) SelectFunctions(PlannedStep step, bool isRollback)
    {
        if (isRollback || step.Undo is not null)
            return (step.IsDryRun ? "survey" : "restore", JournalFunctions + ServiceFunctions + RestoreFunctions);
        // A step that differs from its preview is restored at once.
        if (step.Preview is { IsAuto: true })
            return ("save record restore", JournalFunctions + SaveFunctions + ServiceFunctions + RestoreFunctions);
        return ("save record", JournalFunctions + SaveFunctions + (step.HostChange!.HasServices ? ServiceFunctions : ""));
    }

    private static string LoadScripts(params string[] names) => string.Concat(names.Select(name => EmbeddedShellScript.Load($"changes/{name}.sh")));
}
