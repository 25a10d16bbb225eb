using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Removes the marks of <see cref="ProgressMarkScript"/> from a command's standard output, and collects them.</summary>
internal sealed class ProgressMarkStream(Stream source, string nonce)
    : MarkedSectionStream(source, ProgressMarkScript.GetBeginMarker(nonce), ProgressMarkScript.GetEndMarker(nonce), MaxMarkBytes)
{
    private const int MaxMarkBytes = 16;
    private const int MaxMarks = 10_000;

    /// <summary>The marks in order, or null if one was malformed.</summary>
    internal List<(int Part, int PreviousExitCode)>? Marks { get; private set; } = [];

    internal static ProgressMarkStream? ForCall(ConnectorCall? call, Stream output) =>
        call is not null && ProgressMarkScript.IsUsedBy(call) ? new(output, call.Nonce) : null;

    protected override void AddSection(byte[]? section)
    {
        if (Marks is { Count: < MaxMarks } && Encoding.ASCII.GetString(section ?? []).Split(':') is [var first, var second]
            && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var part)
            && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var exitCode))
            Marks.Add((part, exitCode));
        else
            Marks = null;
    }
}
