using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Sending;

/// <summary>Tracks email delivery per recipient across attempts.</summary>
/// <param name="Left">The addresses that the next attempt sends to.</param>
/// <param name="Refused">The addresses that the server rejected permanently, each with the server's reply.</param>
internal sealed record MailProgress(ImmutableArray<string> Left, ImmutableArray<string> Refused)
{
    /// <summary>Whether at least one recipient has received the email.</summary>
    public bool HasArrived { get; init; }

    /// <summary>Restores the progress of an earlier attempt, or starts with all recipients pending if there was none.</summary>
    internal static MailProgress RestoreOrCreate(MailSettings mail, string? progressJson) =>
        progressJson is null ? new([.. mail.Recipients.Select(r => r.Address)], []) : JsonSerializer.Deserialize<MailProgress>(progressJson)!;

    internal string ToJson() => JsonSerializer.Serialize(this);
}
