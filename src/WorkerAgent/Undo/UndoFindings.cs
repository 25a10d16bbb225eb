using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>What the preview of an undo reports to the server.</summary>
internal static class UndoFindings
{
    /// <summary>The undo would change nothing. If all of its previews report this, the run ends without an approval.</summary>
    internal static readonly ChangeFindings NothingToRestore = new() { HasSaved = false };
}
