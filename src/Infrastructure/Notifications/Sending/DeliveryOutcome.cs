namespace Cavra.Actors.Notifications.Sending;

/// <summary>How one attempt ended.</summary>
/// <param name="Success">The endpoint took it.</param>
/// <param name="Status">Its HTTP status; null when there was no answer.</param>
/// <param name="Error">Why not, in words that hold no secret; on success a remark, mostly null.</param>
/// <param name="MayRetry">Whether the same again could succeed.</param>
/// <param name="RetryAfter">How long the endpoint asks to be left alone.</param>
public sealed record DeliveryOutcome(bool Success, int? Status, string? Error, bool MayRetry, TimeSpan? RetryAfter = null)
{
    /// <summary>Whether a mail server asks for another try later, as servers with a greylist do with unknown senders.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>What the next attempt has to know; null for what it knew before.</summary>
    public string? Progress { get; init; }
}
