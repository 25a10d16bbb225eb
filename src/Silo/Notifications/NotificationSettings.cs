using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage.Notifications;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>The notification providers and retry settings, from the <c>Connectors</c> configuration section.</summary>
public sealed record NotificationSettings
{
    /// <summary>All configured notification providers, including disabled ones.</summary>
    public ImmutableArray<ConnectorSettings> Connectors { get; init; } = [];

    /// <summary>The <c>host:port</c> targets on private networks that providers may connect to.</summary>
    public ImmutableArray<string> AllowPrivate { get; init; } = [];

    /// <summary>The timeout of one delivery attempt.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The number of delivery attempts before a notification becomes a dead letter.</summary>
    public int Attempts { get; init; }

    /// <summary>The delay after the first failed attempt.</summary>
    public TimeSpan Backoff { get; init; }

    /// <summary>The maximum number of concurrent deliveries per provider.</summary>
    public int Concurrency { get; init; }

    /// <summary>The base URL for links in notifications, or null if it is not configured.</summary>
    public Uri? PublicUrl { get; init; }

    /// <summary>
    /// Returns the value that identifies this installation to receivers: the host and port of the public URL, or else an ID that all its
    /// servers share. A copy of the database has the same ID, so configure a different public URL for the copy.
    /// </summary>
    public async Task<string> Installation(INotificationStore store) => PublicUrl?.Authority ?? await store.InstallationId();

    /// <summary>The enabled providers that subscribe to at least one event type.</summary>
    public IEnumerable<ConnectorSettings> Told => Connectors.Where(c => c.Enabled && !c.Events.IsEmpty);

    /// <summary>Builds the map from each event type to the providers that subscribe to it.</summary>
    public NoticeRouting Routing() =>
        new(NoticeTypes.All.ToImmutableDictionary(e => e, e => Told.Where(c => c.Events.Contains(e)).Select(c => c.Name).ToImmutableArray()));

    /// <summary>Reads and validates the notification settings.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static NotificationSettings Read(IConfiguration configuration, Func<string, string?> variable)
    {
        try
        {
            return new NotificationSettings
            {
                Connectors = ConnectorSection.Read(configuration, NoticeTypes.All, variable),
                AllowPrivate = Targets(configuration),
                Timeout = SettingTable.ConnectorTimeout.Value(configuration),
                Attempts = SettingTable.ConnectorAttempts.Value(configuration),
                Backoff = SettingTable.ConnectorBackoff.Value(configuration),
                Concurrency = SettingTable.ConnectorConcurrency.Value(configuration),
                PublicUrl = Address(configuration),
            };
        }
        catch (ConnectorSettingException e)
        {
            throw new SettingException(e.Setting, e.Message[(e.Setting.Length + 1)..]);
        }
    }

    private static ImmutableArray<string> Targets(IConfiguration configuration)
    {
        var setting = SettingTable.AllowPrivate;
        var text = string.Join(',', configuration.GetSection(setting.Key).GetChildren().Select(c => c.Value).Append(setting.Text(configuration)));
        ImmutableArray<string> targets = [.. text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)];
        foreach (var target in targets)
        {
            var colon = target.LastIndexOf(':');
            if (colon < 1 || !ushort.TryParse(target.AsSpan(colon + 1), System.Globalization.NumberStyles.None, null, out var port) || port == 0)
                throw setting.Wrong(target);
        }

        return targets;
    }

    private static Uri? Address(IConfiguration configuration)
    {
        if (SettingTable.PublicUrl.Text(configuration) is not { } text) return null;
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri : throw SettingTable.PublicUrl.Wrong(text);
    }
}
