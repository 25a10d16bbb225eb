using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Reads the result of a step on one host.</summary>
internal static class HostResult
{
    /// <summary>Whether the step failed on the host, even if it was rolled back there afterwards.</summary>
    internal static bool HasFailed(JsonElement host) =>
        host.Text("state") == "failed" || (host.Text("state") == "rolled_back" && host.Text("outcome") is "failed" or "unknown");

    /// <summary>The host's state, with a failure that a rollback would otherwise hide.</summary>
    internal static string FormatState(JsonElement host) =>
        host.Text("state") == "rolled_back" && HasFailed(host) ? $"{host.Text("outcome")}, rolled back" : StateNames.FormatStep(host.Text("state"));
}
