using Cavra.Actors.Notifications.Replies;
using Cavra.Actors.Notifications.Settings;

namespace Cavra.Actors.Notifications.Kinds;

/// <summary>What one type of connector makes of a notice. A new type is one class and one line in <see cref="ConnectorKinds"/>.</summary>
public interface IConnectorKind
{
    /// <summary>Its name in the configuration.</summary>
    string Type { get; }

    /// <summary>The address when none is configured; null when one must be.</summary>
    string? DefaultUrl => null;

    /// <summary>How a token stands in the header <c>Authorization</c>; null when it does not.</summary>
    string? TokenScheme => "Bearer";

    /// <summary>The whole header of a token; null when tokens do not stand there.</summary>
    string? Authorization(string token) => TokenScheme is { } scheme ? $"{scheme} {token}" : null;

    /// <summary>The events that it is told of when its settings name none; null for all.</summary>
    IReadOnlyList<string>? Events => null;

    /// <summary>The header of an API key when none is configured.</summary>
    string ApiKeyHeader => "X-Api-Key";

    /// <summary>What a token is asked for when the connector gets tokens by itself and names no scope; null when it must.</summary>
    string? DefaultScope => null;

    /// <summary>Whether the path of its address is a secret: who knows it may write there.</summary>
    bool HasSecretPath => false;

    /// <summary>Least time between two sendings that the endpoint allows; zero for none.</summary>
    TimeSpan Interval => TimeSpan.Zero;

    /// <summary>The field without which it cannot work; null when nothing is missing.</summary>
    string? Missing(ConnectorSettings connector) => null;

    /// <summary>The request; null when there is nothing to say to this type about it.</summary>
    ConnectorRequest? Render(ConnectorSettings connector, Notice notice);
}

/// <summary>The types that notices can be pushed to, in the API's order.</summary>
public static class ConnectorKinds
{
    private static readonly IConnectorKind[] All =
    [
        new SlackKind(),
        new TeamsKind(),
        new GoogleChatKind(),
        new WebhookKind(),
        new SplunkKind(),
        new SentinelKind(),
        new DatadogKind(),
        new JiraKind(),
        new ServiceNowKind(),
        new EmailKind(),
        new PagerDutyKind(),
    ];

    private static readonly IConnectorKind[] Replying = [new JiraComment(), new ServiceNowNote(), new PagerDutyNote()];

    /// <summary>Their names.</summary>
    public static IEnumerable<string> Types => All.Select(k => k.Type);

    /// <summary>The kind of a type; null when notices cannot be pushed to it.</summary>
    /// <param name="replies">Whether it is to write under the tickets of runs instead of making new ones.</param>
    public static IConnectorKind? Find(string type, bool replies = false) => Array.Find(replies ? Replying : All, k => k.Type == type);
}

/// <summary>A request to a connector's endpoint. The timestamp of a signature is the sender's: it is made anew for each attempt.</summary>
/// <param name="Body">JSON; for email the message.</param>
/// <param name="Headers">Besides those that the connector's settings give.</param>
/// <param name="Signed">Whether the body is signed with the connector's secret.</param>
public sealed record ConnectorRequest(byte[] Body, ImmutableArray<KeyValuePair<string, string>> Headers, bool Signed = false)
{
    /// <summary>The method; null for that of the settings.</summary>
    public string? Method { get; init; }

    /// <summary>The address; null for that of the settings.</summary>
    public Uri? Url { get; init; }

    /// <summary>How the record is found that the address names; null when it is known.</summary>
    public RecordSearch? Search { get; init; }

    /// <summary>For systems that drop no repeats: where an earlier attempt is seen.</summary>
    public WrittenMark? Written { get; init; }

    /// <summary>The request once its record is found.</summary>
    internal ConnectorRequest For(string record)
    {
        Uri At(Uri url) => new(url.AbsoluteUri.Replace(RecordSearch.Place, record, StringComparison.Ordinal));
        return this with { Url = At(Url!), Search = null, Written = Written is null ? null : Written with { Url = At(Written.Url) } };
    }
}
