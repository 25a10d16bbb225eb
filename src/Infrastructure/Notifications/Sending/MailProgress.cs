using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>Who has still to get a mail, and who cannot: each recipient is tried for himself.</summary>
/// <param name="Left">Addresses that the next attempt is for.</param>
/// <param name="Refused">Addresses that the server refused for good, with its answer.</param>
internal sealed record MailProgress(ImmutableArray<string> Left, ImmutableArray<string> Refused)
{
    /// <summary>Whether anybody got it.</summary>
    public bool HasArrived { get; init; }

    /// <summary>What an earlier attempt left; everybody when there was none.</summary>
    internal static MailProgress Of(MailSettings mail, string? earlier) =>
        earlier is null ? new([.. mail.Recipients.Select(r => r.Address)], []) : JsonSerializer.Deserialize<MailProgress>(earlier)!;

    internal string ToJson() => JsonSerializer.Serialize(this);
}
