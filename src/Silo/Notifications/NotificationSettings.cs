using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Storage.Notifications;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Whom notifications go to, and how hard they are tried (section <c>Connectors</c>).</summary>
public sealed record NotificationSettings
{
    /// <summary>The connectors.</summary>
    public ImmutableArray<ConnectorSettings> Connectors { get; init; } = [];

    /// <summary>Targets on inner networks that connectors may reach, <c>host:port</c>.</summary>
    public ImmutableArray<string> AllowPrivate { get; init; } = [];

    /// <summary>Bound of one attempt.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>Attempts before a notification is dead.</summary>
    public int Attempts { get; init; }

    /// <summary>Wait after the first failed attempt.</summary>
    public TimeSpan Backoff { get; init; }

    /// <summary>Notifications on their way at once, per connector.</summary>
    public int Concurrency { get; init; }

    /// <summary>Where links begin, if configured.</summary>
    public Uri? PublicUrl { get; init; }

    /// <summary>
    /// By which receivers tell this installation from others: the configured address, else an id that its hosts share. A copy of the database has the
    /// same id, and should have an address of its own.
    /// </summary>
    public async Task<string> Installation(INotificationStore store) => PublicUrl?.Authority ?? await store.InstallationId();

    /// <summary>Connectors that are told of events.</summary>
    public IEnumerable<ConnectorSettings> Told => Connectors.Where(c => c.Enabled && !c.Events.IsEmpty);

    /// <summary>Which of them take which event.</summary>
    public NoticeRouting Routing() =>
        new(NoticeTypes.All.ToImmutableDictionary(e => e, e => Told.Where(c => c.Events.Contains(e)).Select(c => c.Name).ToImmutableArray()));

    /// <summary>Reads them.</summary>
    /// <exception cref="SettingException">One of them is wrong.</exception>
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
