using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Operations;

/// <summary>Turns the containers and Compose projects of a planned step into script code and text.</summary>
public static class ContainerItems
{
    internal const string CleanupTarget = "images";

    /// <summary>How long a host waits for the health of a release. It leaves a minute of the shortest restore timeout for recording.</summary>
    private const int HealthTimeoutSeconds = 240;

    /// <summary>Returns whether the item is a <c>docker compose up</c>.</summary>
    public static bool IsDeployment(HostChangeItem item) => item.IsContainer && item.Source.Split(' ')[0] == "up";

    internal static string Describe(HostChangeItem item) => item.Target.Split(" in ", 2) switch
    {
        [CleanupTarget] => "Pruned images do not come back. Those that the undo needs are kept.",
        [var project, var directory] => $"the images and containers of the Compose project in {directory}, but not its volumes"
            + (AddsSettings(project.Split(' ')) ? " or the settings that this command's variables and extra files add" : ""),
        _ => $"the state of the {item.Target}",
    };

    internal static string FormatCall(HostChangeItem item) => $"container_item {ShellQuoting.QuoteAlways(item.Target)} {item.Source}";

    /// <summary>Returns the functions that read Docker's state. The wait for health must end before the call that waits.</summary>
    internal static string LoadLibrary(int timeoutSeconds = int.MaxValue) =>
        FormattableString.Invariant($"health_timeout={Math.Min(timeoutSeconds / 2, HealthTimeoutSeconds)}\n")
        + HostScriptLibrary.Load("containers");

    internal static string LoadSave() => LoadLibrary() + HostScriptLibrary.Load("containers-save");

    internal static string LoadRestore() => HostScriptLibrary.Load("containers-restore");

    private static bool AddsSettings(string[] project) =>
        project.Skip(1).Any(word => !word.StartsWith('-')) || project.Count(word => word.StartsWith("--file=", StringComparison.Ordinal)) > 1;
}
