using Cavra.Actors.Application.Registries;
using Cavra.Actors.Notifications;

namespace Cavra.Actors.Application.Notifications;

/// <summary>A channel's saved settings, without the values of its secrets.</summary>
/// <param name="Settings">The settings other than secrets and headers.</param>
/// <param name="Secrets">The names of the saved secrets and headers.</param>
public sealed record ChannelSettings(ImmutableSortedDictionary<string, string> Settings, ImmutableArray<string> Secrets);

/// <summary>Decides which of a channel's saved settings an admin can read or keep.</summary>
internal static class ChannelSettingRules
{
    private const string HeaderPrefix = "headers.";

    private static readonly string[] DestinationNames = ["url", "token_url", "host", "port", "tls"];

    public static ChannelSettings Describe(IReadOnlyDictionary<string, string> saved) => new(
        saved.Where(setting => !IsSecret(setting.Key)).ToImmutableSortedDictionary(StringComparer.Ordinal),
        [.. saved.Keys.Where(IsSecret).Order(StringComparer.Ordinal)]);

    /// <summary>Adds the omitted secrets, unless the destination changes: an admin could otherwise redirect and read them.</summary>
    public static EditResult<Dictionary<string, string>> KeepSecrets(
        IReadOnlyDictionary<string, string> saved, IReadOnlyDictionary<string, string> requested)
    {
        var kept = saved.Where(setting => IsSecret(setting.Key) && !requested.ContainsKey(setting.Key)).ToList();
        var merged = requested.Concat(kept).ToDictionary(StringComparer.Ordinal);
        var changed = DestinationNames.FirstOrDefault(name => merged.GetValueOrDefault(name) != saved.GetValueOrDefault(name));
        if (changed is null || kept.Count == 0) return new(merged);
        var secret = kept[0].Key;
        return NotificationChannel.SecretNames.Contains(secret)
            ? EditResult<Dictionary<string, string>>.ForInvalidField(secret, $"must be entered again, because the {changed} changes")
            : EditResult<Dictionary<string, string>>.ForInvalidField("settings", $"must include {secret} again, because the {changed} changes");
    }

    private static bool IsSecret(string name) =>
        NotificationChannel.SecretNames.Contains(name) || name.StartsWith(HeaderPrefix, StringComparison.Ordinal);
}
