using Cavra.Actors.Notifications.Kinds;
using MimeKit;

namespace Cavra.Actors.Notifications.Settings;

/// <summary>
/// A connector of section <c>Connectors</c>, its secrets read from the environment variables and files that it names. Prints no more than its name
/// and type.
/// </summary>
public sealed record ConnectorSettings
{
    /// <summary>Its name in the section.</summary>
    public required string Name { get; init; }

    /// <summary>slack, pagerduty, webhook, ...</summary>
    public required string Type { get; init; }

    /// <summary>Whether anything is sent.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Where to; may hold a secret in its path.</summary>
    public required Uri Url { get; init; }

    /// <summary>POST unless said otherwise: PUT or PATCH.</summary>
    public string Method { get; init; } = "POST";

    /// <summary>Further headers.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>A bearer token, or for PagerDuty the routing key (<c>token_env</c>).</summary>
    public string? Token { get; init; }

    /// <summary>The whole <c>Authorization</c> header (<c>authorization_env</c>).</summary>
    public string? Authorization { get; init; }

    /// <summary>How the connector gets tokens by itself; null when it does not.</summary>
    public ClientCredentials? Client { get; init; }

    /// <summary>A key in a header of its own (<c>api_key_env</c>).</summary>
    public string? ApiKey { get; init; }

    /// <summary>That header's name.</summary>
    public string ApiKeyHeader { get; init; } = "X-Api-Key";

    /// <summary>Key of the HMAC-SHA256 signature of webhooks (<c>secret_env</c>).</summary>
    public string? Secret { get; init; }

    /// <summary>Jira: the project of new issues.</summary>
    public string Project { get; init; } = "CAVRA";

    /// <summary>Jira: their type.</summary>
    public string IssueType { get; init; } = "Task";

    /// <summary>Email: how mails are sent; null for everything else.</summary>
    public MailSettings? Mail { get; init; }

    /// <summary>Event types that are pushed; empty for none.</summary>
    public ImmutableArray<string> Events { get; init; } = [];

    /// <summary>Whether it writes under the tickets and incidents of runs, instead of telling something new of its own.</summary>
    public bool Replies { get; init; }

    /// <summary>Whether policy reads the change records of tickets there.</summary>
    public bool Changes { get; init; }

    /// <summary>The fields with the begin and end of a change's window.</summary>
    public ImmutableArray<string> Window { get; init; } = [];

    /// <summary>States in which a change is approved.</summary>
    public ImmutableArray<string> Approved { get; init; } = [];

    /// <summary>PagerDuty's notes: the address of the user who signs them.</summary>
    public string? From { get; init; }

    /// <summary>What its type makes of events.</summary>
    public IConnectorKind Kind => ConnectorKinds.Find(Type, Replies) ?? throw new InvalidOperationException($"{this} has no connector type");

    /// <summary>Whether messages about approvals show commands and hosts.</summary>
    public bool Details { get; init; }

    /// <summary>Whether it is a provider of the assurance part, under its type.</summary>
    public bool Assurance { get; init; }

    /// <summary>An address below the connector's own.</summary>
    internal Uri Below(string path) => new($"{Url.GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}");

    /// <inheritdoc/>
    public override string ToString() => $"{Name} ({Type})";
}

/// <summary>How a connector sends mails. Prints no password.</summary>
/// <param name="Tls">Whether the server must offer TLS: STARTTLS, or from the first byte on port 465.</param>
/// <param name="From">The sender: <c>cavra@example.org</c> or <c>Cavra &lt;cavra@example.org&gt;</c>.</param>
/// <param name="To">Those who get it, in the same form.</param>
/// <param name="Hello">By which name the host greets the server; null for the domain of the sender's address, which is a full name wherever this
/// runs.</param>
public sealed record MailSettings(string Host, int Port, bool Tls, string? User, string? Password, string From, ImmutableArray<string> To,
    string? Hello = null)
{
    /// <summary>The domain of the sender's address.</summary>
    public string Domain => Sender.Domain;

    /// <summary>The sender; the name is null when there is none.</summary>
    internal MailboxAddress Sender => MailSection.Parse(From);

    /// <summary>Those who get it.</summary>
    internal IEnumerable<MailboxAddress> Recipients => To.Select(MailSection.Parse);

    /// <inheritdoc/>
    public override string ToString() => $"{From} through {Host}:{Port}";
}

/// <summary>An application at an identity provider. Prints no secret.</summary>
/// <param name="TokenUrl">Where it gets tokens, e.g. <c>https://login.microsoftonline.com/TENANT/oauth2/v2.0/token</c>.</param>
/// <param name="Id">Its client id.</param>
/// <param name="Secret">Its client secret.</param>
/// <param name="Scope">What the tokens are to be good for.</param>
public sealed record ClientCredentials(Uri TokenUrl, string Id, string Secret, string Scope)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Id} at {TokenUrl.Host}";
}
