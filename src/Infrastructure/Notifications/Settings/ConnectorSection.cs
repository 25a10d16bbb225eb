using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Replies;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Notifications.Settings;

/// <summary>
/// Thrown for an invalid setting in the <c>Connectors</c> configuration section. The message names the setting and the expected value.
/// </summary>
public sealed class ConnectorSettingException(string setting, string problem) : Exception($"{setting} {problem}")
{
    /// <summary>The setting's path in the configuration.</summary>
    public string Setting { get; } = setting;
}

/// <summary>
/// Reads notification providers from the <c>Connectors</c> configuration section. Scalar values directly in the section (such as
/// <c>ALLOW_PRIVATE</c> and <c>TIMEOUT</c>) configure the sender and are skipped.
/// </summary>
public static class ConnectorSection
{
    private const int MostConnectors = 64;
    private const int LargestSecret = 16 * 1024;

    /// <summary>Reads all configured notification providers, including disabled ones.</summary>
    /// <param name="configuration">The configuration root.</param>
    /// <param name="allEvents">
    /// All known event types. This is the default for a provider that lists no events, unless it is an assurance provider.
    /// </param>
    /// <param name="variable">Reads an environment variable.</param>
    /// <exception cref="ConnectorSettingException">A setting is invalid.</exception>
    public static ImmutableArray<ConnectorSettings> Read(
        IConfiguration configuration,
        ImmutableArray<string> allEvents,
        Func<string, string?> variable
    )
    {
        var found = ImmutableArray.CreateBuilder<ConnectorSettings>();
        foreach (var section in configuration.GetSection("Connectors").GetChildren())
        {
            if (!section.GetChildren().Any()) continue;
            found.Add(ReadOne(section, allEvents, variable));
        }

        return found.Count <= MostConnectors
            ? found.ToImmutable()
            : throw new ConnectorSettingException("Connectors", $"has {found.Count} connectors; the maximum is {MostConnectors}");
    }

    private static ConnectorSettings ReadOne(IConfigurationSection section, ImmutableArray<string> allEvents, Func<string, string?> variable)
    {
        foreach (var child in section.GetChildren())
        {
            if (!ConnectorFields.Has(child.Key)) throw Wrong(
                section, child.Key, $"is not a connector field. Valid fields: {string.Join(", ", ConnectorFields.All.Select(f => f.Name))}");
        }

        var type = (section["type"] ?? "").Trim().ToLowerInvariant().Replace('-', '_');
        if (ConnectorKinds.Find(type) is null) throw Wrong(section, "type", $"must be one of {string.Join(", ", ConnectorKinds.Types)}");
        var (assurance, replies) = (Flag(section, "assurance", false), Flag(section, "replies", false));
        var kind = ConnectorKinds.Find(type, replies) ?? throw Wrong(section, "replies", "is supported only for jira, servicenow and pagerduty");
        if (assurance && replies) throw Wrong(section, "assurance", "cannot be combined with replies: an assurance provider receives its own events");
        var client = Client(section, kind, variable);
        var mail = type == "email" ? MailSection.Read(section, name => Secret(section, name, variable), client is not null) : null;
        var connector = new ConnectorSettings
        {
            Name = section.Key,
            Type = type,
            Enabled = Flag(section, "enabled", true),
            Url = mail is null ? Url(section, kind, variable) : new UriBuilder("smtp", mail.Host, mail.Port).Uri,
            Method = Method(section),
            Headers = [.. section.GetSection("headers").GetChildren().Select(h => Header(section, h))],
            Token = Secret(section, "token_env", variable),
            Client = client,
            Authorization = Secret(section, "authorization_env", variable),
            ApiKey = Secret(section, "api_key_env", variable),
            ApiKeyHeader = section["api_key_header"] is { Length: > 0 } header ? HeaderName(section, "api_key_header", header) : kind.ApiKeyHeader,
            Secret = Secret(section, "secret_env", variable),
            Project = section["project"] is { Length: > 0 } project ? project.Trim() : "CAVRA",
            IssueType = section["issue_type"] is { Length: > 0 } issue ? issue.Trim() : "Task",
            Mail = mail,
            Events = Events(section, assurance, allEvents, kind),
            Replies = replies,
            Changes = IsForChanges(section, type, replies),
            Window = Window(section, type),
            Approved = Texts(section, "approved") is { IsEmpty: false } approved ? approved : ["approved"],
            From = mail is null && section["from"] is { Length: > 0 } from ? MailSection.Address(section, "from", from) : null,
            Assurance = assurance,
            Details = Flag(section, "details", false),
        };
        return kind.Missing(connector) is { } field ? throw Wrong(section, field, $"is required for {type}") : connector;
    }

    private static bool IsForChanges(IConfigurationSection section, string type, bool replies) =>
        Flag(section, "changes", false) && (replies && type is "servicenow" or "jira"
            ? true
            : throw Wrong(section, "changes", "is supported only for jira and servicenow with replies enabled"));

    private static ImmutableArray<string> Texts(IConfigurationSection section, string name) =>
        [.. section.GetSection(name).GetChildren().Select(c => (c.Value ?? "").Trim())];

    private static ImmutableArray<string> Window(IConfigurationSection section, string type)
    {
        var fields = Texts(section, "window");
        if (fields.IsEmpty && type == "servicenow") return ["start_date", "end_date"];
        return fields.IsEmpty && !Flag(section, "changes", false) ? []
            : fields.Length == 2 && fields.All(ReplyText.IsId) ? fields
            : throw Wrong(section, "window", "must list two fields: the start and the end of the change window");
    }

    private static ImmutableArray<string> Events(
        IConfigurationSection section, bool assurance, ImmutableArray<string> all, IConnectorKind kind)
    {
        ImmutableArray<string> named = [.. section.GetSection("events").GetChildren().Select(e => (e.Value ?? "").Trim())];
        foreach (var name in named)
        {
            if (!all.Contains(name)) throw Wrong(section, "events", $"has the unknown value '{name}'. Valid values: {string.Join(", ", all)}");
        }

        return named.IsEmpty && !assurance ? kind.Events is { } own ? [.. own.Where(all.Contains)] : all : named;
    }

    private static Uri Url(IConfigurationSection section, IConnectorKind kind, Func<string, string?> variable)
    {
        var text = section["url"] is { Length: > 0 } url ? url : Secret(section, "url_env", variable) ?? kind.DefaultUrl;
        if (text is null) throw Wrong(section, "url", "or url_env is required");
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("https" or "http") || uri.Host.Length == 0)
            throw Wrong(section, "url", "must be an https or http URL");
        return uri.UserInfo.Length == 0 ? uri : throw Wrong(section, "url", "must not contain a username or password; use authorization_env");
    }

    private static ClientCredentials? Client(IConfigurationSection section, IConnectorKind kind, Func<string, string?> variable)
    {
        var id = section["client_id"] is { Length: > 0 } plain ? plain.Trim() : Secret(section, "client_id_env", variable);
        string[] fields = ["token_url", "client_id", "client_secret_env"];
        bool IsMissing(string field) => field == "client_id" ? string.IsNullOrWhiteSpace(id)
            : string.IsNullOrWhiteSpace(section[field]) && string.IsNullOrWhiteSpace(section[ConnectorFields.FileOf(field)]);
        if (fields.All(IsMissing)) return null;
        if (Array.Find(fields, IsMissing) is { } missing) throw Wrong(
            section, missing, $"is required: {string.Join(", ", fields)} must be set together");
        if (!Uri.TryCreate(section["token_url"], UriKind.Absolute, out var url) || url.Scheme is not "https" && !url.IsLoopback) throw Wrong(
            section, "token_url", "must be an https URL");
        var scope = section["scope"] is { Length: > 0 } given ? given.Trim() : kind.DefaultScope
            ?? throw Wrong(section, "scope", "is required: specify the OAuth scope of the token");
        return new ClientCredentials(url, id!, Secret(section, "client_secret_env", variable)!, scope);
    }

    private static string Method(IConfigurationSection section)
    {
        var method = (section["method"] ?? "POST").Trim().ToUpperInvariant();
        return method is "POST" or "PUT" or "PATCH" ? method : throw Wrong(section, "method", "must be POST, PUT or PATCH");
    }

    private static KeyValuePair<string, string> Header(IConfigurationSection section, IConfigurationSection header)
    {
        if (header.Value is not { } value || value.Any(char.IsControl))
            throw Wrong(section, "headers:" + header.Key, "must be text without control characters");
        return new(HeaderName(section, "headers:" + header.Key, header.Key), value);
    }

    private static string HeaderName(IConfigurationSection section, string field, string name)
    {
        string[] own = ["host", "content-length", "content-type", "transfer-encoding", "connection", "authorization"];
        return name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') && !own.Contains(name.ToLowerInvariant())
            ? name
            : throw Wrong(section, field, "is not an allowed header. For credentials, use token_env, authorization_env or api_key_env");
    }

    private static string? Secret(IConfigurationSection section, string field, Func<string, string?> variable)
    {
        var fileField = ConnectorFields.FileOf(field);
        if (section[fileField] is { Length: > 0 } path)
        {
            return section[field] is { Length: > 0 }
                ? throw Wrong(section, fileField, $"cannot be combined with {field}")
                : Content(section, fileField, path);
        }

        if (section[field] is not { Length: > 0 } name) return null;
        var value = variable(name);
        if (string.IsNullOrWhiteSpace(value))
            throw Wrong(section, field, $"refers to the environment variable {name}, which is not set");
        return value.Any(char.IsControl)
            ? throw Wrong(section, field, $"refers to the environment variable {name}, whose value contains control characters")
            : value.Trim();
    }

    private static string Content(IConfigurationSection section, string field, string path)
    {
        if (!Path.IsPathFullyQualified(path)) throw Wrong(section, field, "must be an absolute path");
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[LargestSecret + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            var value = System.Text.Encoding.UTF8.GetString(bytes, 0, length).Trim();
            return length <= LargestSecret && value.Length > 0 && !value.Any(char.IsControl)
                ? value
                : throw Wrong(section, field, $"refers to the file {path}, which must contain a single line");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Wrong(section, field, $"refers to the file {path}, which cannot be read");
        }
    }

    private static bool Flag(IConfigurationSection section, string field, bool absent) => new ConnectorFieldReader(section).ReadFlag(field, absent);

    internal static ConnectorSettingException Wrong(IConfigurationSection section, string field, string problem) =>
        new($"{section.Path}:{field}", problem);
}
