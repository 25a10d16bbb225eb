using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Terminals;

namespace Cavra.Actors.WorkerAgent.Execution.Terminals;

/// <summary>Removes the snapshots of <see cref="ShellCaptureScript"/> from a command's standard output, and keeps the first and the last.</summary>
internal sealed class ShellSnapshotStream(Stream source, string nonce)
    : MarkedSectionStream(source, ShellCaptureScript.GetBeginMarker(nonce), ShellCaptureScript.GetEndMarker(nonce), MaxSnapshotBytes)
{
    private const int MaxSnapshotBytes = 1024 * 1024;
    private int _snapshotCount;

    /// <summary>The snapshot from before the script, or null if there is none.</summary>
    internal byte[]? Before { get; private set; }

    /// <summary>The snapshot from the end of the script, or null if it is missing, incomplete or too large.</summary>
    internal byte[]? After { get; private set; }

    internal static ShellSnapshotStream? ForCall(ConnectorCall? call, Stream output) =>
        call is { SavedVariables.IsEmpty: false } ? new(output, call.Nonce) : null;

    protected override void AddSection(byte[]? section)
    {
        After.AsSpan().Clear();
        (Before, After) = _snapshotCount++ == 0 ? (section, null) : (Before, section);
    }

    protected override void Dispose(bool disposing)
    {
        Before.AsSpan().Clear();
        After.AsSpan().Clear();
        base.Dispose(disposing);
    }
}
