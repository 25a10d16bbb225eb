using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Interprets and formats the result of a step on one host.</summary>
internal static class HostResultFormatter
{
    /// <summary>Returns whether the step failed on the host, even if it was rolled back afterwards.</summary>
    internal static bool HasFailed(JsonElement host) =>
        host.GetText("state") == "failed" || (host.GetText("state") == "rolled_back" && host.GetText("outcome") is "failed" or "unknown");

    /// <summary>Formats the host's state. If the step failed and was rolled back, the text shows both.</summary>
    internal static string FormatState(JsonElement host) =>
        host.GetText("state") == "rolled_back" && HasFailed(host)
            ? $"{host.GetText("outcome")}, rolled back"
            : StateNameFormatter.FormatStepState(host.GetText("state"));
}
