namespace Cavra.Actors.Sessions;

/// <summary>The acknowledgement of a frame that a worker sent.</summary>
/// <param name="Accepted">Whether the frame was accepted, now or earlier.</param>
/// <param name="Duplicate">Whether the frame had already been accepted.</param>
/// <param name="Code">The reason the frame was refused, such as <c>stale_assignment</c>, <c>not_found</c> or <c>out_of_order</c>.</param>
/// <param name="AckedStreamSeq">For output frames, the sequence number up to which output is stored.</param>
[GenerateSerializer, Alias("cavra.frame-receipt"), Immutable]
public sealed record FrameReceipt(bool Accepted, bool Duplicate, string? Code, long AckedStreamSeq = 0);
