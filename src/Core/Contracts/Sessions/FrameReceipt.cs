
namespace Cavra.Actors.Sessions;

/// <summary>What became of one reported frame.</summary>
/// <param name="Accepted">Taken, now or before.</param>
/// <param name="Duplicate">It had been taken before.</param>
/// <param name="Code">Why it was refused (<c>stale_assignment</c>, <c>not_found</c>, <c>out_of_order</c>, ...).</param>
/// <param name="AckedStreamSeq">For output: stored up to here.</param>
[GenerateSerializer, Alias("cavra.frame-receipt"), Immutable]
public sealed record FrameReceipt(bool Accepted, bool Duplicate, string? Code, long AckedStreamSeq = 0);
