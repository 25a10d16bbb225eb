namespace Cavra.Actors.Notifications.Sending;

/// <summary>The result of one delivery attempt.</summary>
/// <param name="Success">Whether the endpoint accepted the notification.</param>
/// <param name="Status">The HTTP status code, or null if there was no response.</param>
/// <param name="Error">The reason for the failure; never contains secrets. On success, an optional remark.</param>
/// <param name="MayRetry">Whether a retry could succeed.</param>
/// <param name="RetryAfter">The delay that the endpoint requested before the next attempt.</param>
public sealed record DeliveryOutcome(bool Success, int? Status, string? Error, bool MayRetry, TimeSpan? RetryAfter = null)
{
    /// <summary>Whether the mail server asked for a later retry, as greylisting servers do for unknown senders.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>Serialized progress for the next attempt, or null to keep the previous value.</summary>
    public string? Progress { get; init; }
}
