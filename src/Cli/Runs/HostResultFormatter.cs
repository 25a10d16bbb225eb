using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Interprets and formats the result of a step on one host.</summary>
internal static class HostResultFormatter
{
    /// <summary>Returns whether the step failed on the host, even if it was rolled back afterwards.</summary>
    internal static bool HasFailed(HostProgress host) => HasFailed(host.State, host.Outcome);

    internal static string FormatState(HostProgress host) => FormatState(host.State, host.Outcome);

    /// <summary>Formats a host's state. If the step failed and was rolled back, the text shows both.</summary>
    internal static string FormatState(string state, string outcome) =>
        state == "rolled_back" && HasFailed(state, outcome) ? $"{outcome}, rolled back" : StateNameFormatter.FormatStepState(state);

    private static bool HasFailed(string state, string outcome) => state == "failed" || (state == "rolled_back" && outcome is "failed" or "unknown");
}
