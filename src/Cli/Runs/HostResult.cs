using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Interprets and formats the result of a step on one host.</summary>
internal static class HostResult
{
    /// <summary>Returns whether the step failed on the host, even if it was rolled back afterwards.</summary>
    internal static bool HasFailed(JsonElement host) =>
        host.Text("state") == "failed" || (host.Text("state") == "rolled_back" && host.Text("outcome") is "failed" or "unknown");

    /// <summary>Formats the host's state. If the step failed and was rolled back, the text shows both.</summary>
    internal static string FormatState(JsonElement host) =>
        host.Text("state") == "rolled_back" && HasFailed(host) ? $"{host.Text("outcome")}, rolled back" : StateNames.FormatStep(host.Text("state"));
}
