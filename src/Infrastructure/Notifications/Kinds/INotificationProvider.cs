using Cavra.Actors.Notifications.Replies;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>
/// Converts notifications to requests for one type of external service. To add a type, implement this interface and register it in
/// <see cref="NotificationProviderRegistry"/>.
/// </summary>
public interface INotificationProvider
{
    /// <summary>The provider's type name in the configuration.</summary>
    string Type { get; }

    /// <summary>The URL to use when none is configured, or null if a URL is required.</summary>
    string? DefaultUrl => null;

    /// <summary>The scheme of the <c>Authorization</c> header, or null if the token is not sent in that header.</summary>
    string? TokenScheme => "Bearer";

    /// <summary>Returns the <c>Authorization</c> header value for a token, or null if the token is not sent in that header.</summary>
    string? FormatAuthorizationHeader(string token) => TokenScheme is { } scheme ? $"{scheme} {token}" : null;

    /// <summary>The event types to send when the settings list none, or null for all events.</summary>
    IReadOnlyList<string>? DefaultEvents => null;

    /// <summary>Whether a notification opens an incident that stays open until a later notification resolves it.</summary>
    bool TracksIncidents => false;

    /// <summary>The header that carries the API key when the settings name none.</summary>
    string ApiKeyHeader => "X-Api-Key";

    /// <summary>The OAuth scope to request when the settings specify none, or null if a scope is required.</summary>
    string? DefaultScope => null;

    /// <summary>Whether the URL's path is a secret, because anyone who knows it can post messages.</summary>
    bool HasSecretPath => false;

    /// <summary>The minimum time that the endpoint requires between two requests, or zero for no limit.</summary>
    TimeSpan MinSendInterval => TimeSpan.Zero;

    /// <summary>Returns the name of a required setting that is missing, or null if the settings are complete.</summary>
    string? FindMissingSetting(NotificationProviderSettings settings) => null;

    /// <summary>Builds the request for a notification, or returns null if this provider has nothing to send for it.</summary>
    NotificationRequest? BuildRequest(NotificationProviderSettings settings, NotificationContent notice);
}

/// <summary>The registry of notification providers, in the order that the API lists them.</summary>
public static class NotificationProviderRegistry
{
    private static readonly INotificationProvider[] Providers =
    [
        new SlackNotificationProvider(),
        new TeamsNotificationProvider(),
        new GoogleChatNotificationProvider(),
        new WebhookNotificationProvider(),
        new SplunkNotificationProvider(),
        new SentinelNotificationProvider(),
        new DatadogNotificationProvider(),
        new JiraNotificationProvider(),
        new ServiceNowNotificationProvider(),
        new EmailNotificationProvider(),
        new PagerDutyNotificationProvider(),
    ];

    private static readonly INotificationProvider[] ReplyProviders = [new JiraCommentProvider(), new ServiceNowWorkNoteProvider(),
        new PagerDutyNoteProvider()];

    /// <summary>The type names of all providers.</summary>
    public static IEnumerable<string> TypeNames => Providers.Select(k => k.Type);

    /// <summary>Returns the provider for a type name, or null if the type does not support push notifications.</summary>
    /// <param name="forReplies">Whether to return the provider that comments on a run's existing ticket instead of creating a new one.</param>
    public static INotificationProvider? FindProvider(string type, bool forReplies = false) =>
        Array.Find(forReplies ? ReplyProviders : Providers, k => k.Type == type);
}

/// <summary>A request to a notification endpoint. The sender adds the signature timestamp, which is regenerated for each attempt.</summary>
/// <param name="Body">The JSON body, or the MIME message for email.</param>
/// <param name="Headers">Headers to send in addition to those in the settings.</param>
/// <param name="IsSigned">Whether to sign the body with the configured secret.</param>
public sealed record NotificationRequest(byte[] Body, ImmutableArray<KeyValuePair<string, string>> Headers, bool IsSigned = false)
{
    /// <summary>The HTTP method, or null to use the one in the settings.</summary>
    public string? Method { get; init; }

    /// <summary>The request URL, or null to use the one in the settings.</summary>
    public Uri? Url { get; init; }

    /// <summary>The search that finds the record ID needed in the URL, or null if the URL is complete.</summary>
    public RecordIdSearch? Search { get; init; }

    /// <summary>How to detect that an earlier attempt succeeded, for systems that do not deduplicate requests.</summary>
    public DuplicateWriteCheck? DuplicateCheck { get; init; }

    /// <summary>Returns a copy of the request with the record ID substituted into its URLs.</summary>
    internal NotificationRequest WithRecordId(string recordId)
    {
        Uri SubstituteRecordId(Uri url) => new(url.AbsoluteUri.Replace(RecordIdSearch.IdPlaceholder, recordId, StringComparison.Ordinal));
        return this with
        {
            Url = SubstituteRecordId(Url!),
            Search = null,
            DuplicateCheck = DuplicateCheck is null
                ? null
                : DuplicateCheck with { Url = SubstituteRecordId(DuplicateCheck.Url) }
        };
    }
}
