using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Receives sessions while evidence is being verified. Their data is trustworthy only if the overall verification succeeds.</summary>
/// <param name="OnSessionVerified">Called for each session whose bundle is intact.</param>
public sealed record VerifiedSessionObserver(Action<VerifiedSessionEvidence> OnSessionVerified)
{
    /// <summary>
    /// If set, only sessions of this runbook are passed, including their step output. If null, all sessions are passed, without output.
    /// </summary>
    public string? RunbookFilter { get; init; }
}
