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
    public ImmutableArray<NotificationProviderSettings> Providers { get; init; } = [];

    /// <summary>The <c>host:port</c> targets on private networks that providers may connect to.</summary>
    public ImmutableArray<string> AllowedPrivateTargets { get; init; } = [];

    /// <summary>The timeout of one delivery attempt.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The number of delivery attempts before a notification becomes a dead letter.</summary>
    public int MaxAttempts { get; init; }

    /// <summary>The delay after the first failed attempt.</summary>
    public TimeSpan InitialRetryDelay { get; init; }

    /// <summary>The maximum number of concurrent deliveries per provider.</summary>
    public int MaxConcurrency { get; init; }

    /// <summary>The base URL for links in notifications, or null if it is not configured.</summary>
    public Uri? PublicUrl { get; init; }

    /// <summary>
    /// Returns the value that identifies this installation to receivers: the host and port of the public URL, or else an ID that all its
    /// servers share. A copy of the database has the same ID, so configure a different public URL for the copy.
    /// </summary>
    public async Task<string> GetInstallationIdAsync(INotificationStore store) => PublicUrl?.Authority ?? await store.GetInstallationIdAsync();

    /// <summary>The enabled providers that subscribe to at least one event type.</summary>
    public IEnumerable<NotificationProviderSettings> SubscribedProviders => Providers.Where(c => c.Enabled && !c.Events.IsEmpty);

    /// <summary>Builds the routing table for the configured providers.</summary>
    public NotificationRoutingTable BuildRouting() => new([.. SubscribedProviders.Select(p => ConnectorDescriber.Describe(p).Subscription)]);

    /// <summary>Reads and validates the notification settings.</summary>
    /// <exception cref="SettingException">A setting is invalid.</exception>
    public static NotificationSettings FromConfiguration(IConfiguration configuration, Func<string, string?> getVariable)
    {
        try
        {
            return new NotificationSettings
            {
                Providers = NotificationConfigReader.ReadProviders(configuration, NotificationEventTypes.All, getVariable),
                AllowedPrivateTargets = ReadAllowedPrivateTargets(configuration),
                Timeout = SiloSettingTable.NotificationTimeout.GetValue(configuration),
                MaxAttempts = SiloSettingTable.NotificationAttempts.GetValue(configuration),
                InitialRetryDelay = SiloSettingTable.NotificationBackoff.GetValue(configuration),
                MaxConcurrency = SiloSettingTable.NotificationConcurrency.GetValue(configuration),
                PublicUrl = ReadPublicUrl(configuration),
            };
        }
        catch (NotificationSettingException e)
        {
            throw new SettingException(e.Setting, e.Message[(e.Setting.Length + 1)..]);
        }
    }

    private static ImmutableArray<string> ReadAllowedPrivateTargets(IConfiguration configuration)
    {
        var setting = SiloSettingTable.AllowedPrivateTargets;
        var text = string.Join(',', configuration.GetSection(setting.Key).GetChildren().Select(c => c.Value).Append(setting.GetText(configuration)));
        ImmutableArray<string> targets = [.. text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)];
        foreach (var target in targets)
        {
            var colon = target.LastIndexOf(':');
            if (colon < 1 || !ushort.TryParse(target.AsSpan(colon + 1), System.Globalization.NumberStyles.None, null, out var port) || port == 0)
                throw setting.CreateInvalidValueException(target);
        }

        return targets;
    }

    private static Uri? ReadPublicUrl(IConfiguration configuration)
    {
        var text = SiloSettingTable.PublicUrl.GetText(configuration);
        if (text is null) return null;
        return Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri
            : throw SiloSettingTable.PublicUrl.CreateInvalidValueException(text);
    }
}
